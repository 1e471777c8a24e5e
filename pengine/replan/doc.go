// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package replan lets a new transition begin while actions of the previous one are
// still running. The DC uses it, and it performs no I/O.
//
// A [Ledger] tracks one transition. The DC reports each action that it fires
// ([Ledger.Fired]) and each result ([Ledger.Ended]). When an event requires a new
// plan, the DC does not wait for the running actions:
//
//	root := ledger.Show(cib)        // the scheduler's input
//	graph := compute(root)          // results may arrive meanwhile
//	plan := ledger.Next(cib, graph)
//	engine.Begin(plan.Graph, transition.Options{Running: plan.Running…})
//	ledger = plan.Ledger
//
// The scheduler sees the cluster as it was before each running action, except that
// a running start appears as pending. The new graph therefore contains each running
// action that is still wanted. Next handles each set of related resources in one of
// two ways:
//
//   - The new graph contains all running actions of the set, and orders nothing
//     unfinished before them. The graph could then have reached the current state by
//     itself, so it takes those actions over and continues from there.
//   - Otherwise, the set only finishes its running actions and the notifications that
//     follow them. It gets no new actions until those have ended, and [Ledger.Ended]
//     then asks for another plan.
//
// See docs/adr/0012-plan-again-while-actions-run.md for the safety argument.
package replan
