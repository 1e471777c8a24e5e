// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sim simulates whole rings of messaging/totem cores from a random seed and
// checks what their applications see.
//
// A seed determines the number of nodes, the timers, the packet sizes, the load and a
// random subset of faults: loss, delay, duplication, reordering, one-way cuts,
// partitions, pauses, crashes, restarts with and without the saved ring number, and
// true and false suspicions. Some seeds give each node two or three links, which also
// fail individually. A run starts with a fault phase. Then all faults are healed and
// all nodes are restarted if needed, and the nodes must form one ring and deliver their
// messages.
//
// The main checkers see only deliveries and configuration changes, and know nothing
// about the protocol. A failing seed prints the command that replays it.
//
// In this package, an incarnation is one run of a node, from its start to its crash, and a rule is a named
// invariant.
package sim
