// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package dc implements the role of the designated controller (DC). A [Controller] is created when
// a node wins the election and is discarded when the node loses the role. It admits members, keeps
// node states up to date, runs the scheduler, executes transition graphs and coordinates fencing.
//
// The package is a pure core without goroutines, clocks or I/O, and is not safe for concurrent use.
// It communicates with every node, including its own, only through messages.
//
// # Structure
//
// Controller is a facade over parts that each own their state:
//   - joins runs the join protocol (joins.go).
//   - transitions runs the scheduler and executes its graphs (transitions.go).
//   - fencer turns fencing requests into jobs (fencer.go).
//   - nodeStates keeps the CIB's description of the nodes up to date (nodestates.go).
//   - writer makes CIB writes and tracks their completion (writer.go).
//   - claims holds each activation back until the roll call has room for it (claims.go).
//   - warnings logs problems of the configuration (problems.go).
//
// All parts share one view of the cluster. Events that concern several parts are handled in events.go, and all other
// events in forward.go.
//
// # Guarantees
//
//   - The scheduler's input contains all of the DC's own writes and all results reported to it.
//   - An action is confirmed by its result in the CIB, so the next scheduler run sees that result.
//   - A change that the graph did not expect aborts the graph.
//   - A node obeys only the DC that it elected. The election relies on virtual synchrony, so two
//     controllers that see each other agree on the DC.
//
// None of that is needed to keep a resource from running twice. That rests on the roll call alone, and on the limit in each claim.
package dc
