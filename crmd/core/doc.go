// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package core implements the cluster controller as a pure state machine, which takes one event at a time and
// returns actions. The package has no goroutines, clock, randomness, I/O or logger, so a whole cluster of
// controllers can be simulated from a seed. Package crmd/engine feeds real events to the state machine and
// executes the returned actions.
//
//	c := core.New(cfg, now)
//	for ev := range events {
//		for _, a := range c.Step(now(), ev) {
//			execute(a) // The answer comes back as an event with the action's token.
//		}
//	}
//
// The state machine first expects three events, in any order: a quorum view, a snapshot of the executor's state
// and a snapshot of the CIB. It then joins the process group of the controllers, and a DC election follows.
//
// This package keeps the view of the cluster up to date, holds elections, and conducts the rounds of the roll call. It
// dispatches all other events:
//   - crmd/local does the work that every node has to do.
//   - crmd/guard keeps the node's lease, watchdog and SBD watcher, and the terms under which it can be fenced.
//   - crmd/devices runs fencing jobs, and checks the node's access to its disks.
//   - crmd/dc does the work of the DC, and is in use only while this node is the DC.
//   - crmd/calls tracks the API calls that wait for other nodes.
//
// Packages local and dc communicate through group messages, even when this node is the DC.
package core
