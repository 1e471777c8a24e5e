// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sim simulates whole rings of messaging/totem state machines from a random seed
// and checks what their applications see.
//
// A seed determines the number of nodes, the timers, the packet sizes, the load and a random subset of faults. The
// network faults are loss, delay, duplication, reordering, one-way cuts and partitions. The node faults are
// pauses, crashes and restarts. A restart can keep or lose the saved ring number. The failure detector also
// reports nodes as down, sometimes wrongly. Some seeds give each node two or three links, which can fail
// individually.
//
// A run starts with a fault phase. Then all faults are healed and any crashed nodes are
// restarted. The nodes must then form one ring and deliver their messages.
//
// The main checkers see only deliveries and configuration changes, and know nothing about
// the protocol. If a seed fails, the test prints the command that replays it.
//
// In this package, an incarnation is one run of a node, from its start to its crash, and a
// rule is a named invariant.
package sim
