// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbd implements fencing through mailboxes on one to three shared disks, in the
// on-disk format of the sbd program. The package does no I/O: it takes disk readings and
// the time, and returns writes and watchdog commands.
//
// A [Watcher] feeds its node's watchdog only while it has recently seen no poison pill in
// its mailbox, on enough disks that every majority includes one of them. A [Sender]
// considers a node fenced once the same poison pill has stayed in the node's mailbox for
// msgwait on a majority of the disks simultaneously. By then, the node has either read
// the pill or been reset by its watchdog.
//
// A reading proves that a mailbox was empty only as of the start of the read, and that a
// pill was present only as of its end, so a slow disk never shortens a wait. Neither side
// relies on a write until it has read the data back. The clocks of different nodes are
// never compared.
package sbd
