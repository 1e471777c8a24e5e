// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sim simulates many nodes deterministically in one goroutine.
//
// A [World] has a virtual clock, an event queue and a seeded random source. Events with
// the same time run in the order in which they were scheduled. A [Host] is a node that can
// crash, restart and pause. A crash drops the host's scheduled events, and a pause delays
// them. A [Network] carries packets between hosts and can lose, delay, reorder, duplicate
// and block them.
//
// The same seed produces the same run on every machine, and World.Mix builds a hash of the
// run to verify that. The package knows nothing about the programs on the nodes. They are
// pure state machines that the caller drives.
package sim
