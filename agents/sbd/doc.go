// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbd implements fencing through mailboxes on one to three shared disks, in the
// on-disk format of the sbd program. The package does no I/O: it takes the data read from
// the disks and the current time, and returns disk writes and watchdog commands.
//
// A [Watcher] feeds its node's watchdog only while recent reads show no poison pill in the node's
// mailbox. Those reads must cover enough disks to overlap with every majority, such as two of three
// disks. A [Sender] considers a node fenced once a majority of the disks have simultaneously held
// the same poison pill for the msgwait timeout. By then, the node has either read the pill or been
// reset by its watchdog.
//
// Reads take time, so their results are dated conservatively. An empty mailbox is dated at
// the start of the read, and a pill is dated at the end of the read. That way, a slow disk
// never shortens a wait. Neither side relies on a write until it has read the data back.
// The clocks of different nodes are never compared.
package sbd
