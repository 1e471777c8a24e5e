// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbd implements fencing through mailboxes on one to three shared disks, in the
// on-disk format of the sbd program. The package does no I/O: it takes the data read from
// the disks and the current time, and returns disk writes and watchdog commands.
//
// A [Watcher] feeds its node's watchdog only while it has recently read the node's mailbox and
// found no poison pill. It must have done so on enough disks that every majority of the disks
// includes one of them, for example on two of three. A [Sender] considers a node fenced once a
// majority of the disks have simultaneously held the same poison pill for the msgwait timeout. By
// then, the node has either read the pill or been reset by its watchdog.
//
// A read takes time, so the package assumes the less favorable moment for its result. A mailbox
// counts as empty at the start of the read, and a pill counts as present from the end of the read.
// That way, a slow disk never shortens a wait. Neither side relies on a write until it has read the
// data back. The clocks of different nodes are never compared.
package sbd
