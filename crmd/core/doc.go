// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package core is the controller as a pure state machine: it takes one event at a time and returns actions. It has
// no goroutines, clock, randomness, I/O or logger, so a whole cluster of controllers can be simulated from a seed.
// Package crmd/engine is the shell around it.
//
//	c := core.New(cfg, now)
//	for ev := range events {
//		for _, a := range c.Step(now(), ev) {
//			execute(a) // The answer comes back as an event with the action's token.
//		}
//	}
//
// The first events are the quorum view and the snapshots of the executor and the CIB, in any order. The core then
// joins the controllers' group, and an election follows.
//
// This package keeps the view of the cluster up to date, holds elections, and dispatches all other events. Package
// crmd/local handles the duties of every node, crmd/dc exists only while this node is the DC, and crmd/calls
// tracks the API calls that wait for other nodes. Only this package checks whether the node is the DC. The
// packages local and dc communicate through group messages, even when the DC is this node.
package core
