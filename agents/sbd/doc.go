// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbd implements fencing through mailboxes on one to three shared disks, in the
// on-disk format of the sbd program. The package does no I/O: it takes the data read from
// the disks and the current time, and returns disk writes and watchdog commands.
//
// A [Watcher] feeds its node's watchdog only if it has recently read the node's mailbox on enough disks and found
// no poison pill there. The disks are enough if they overlap with every possible majority of the disks, as two
// disks out of three do. A [Sender] considers a node fenced once a majority of the disks have simultaneously held
// the same poison pill for the msgwait timeout. By then, the node has either read the pill or been reset by its
// watchdog.
//
// A disk read takes time, and the data could date from any moment during the read. The package always makes the
// safer assumption. An empty mailbox counts as empty only at the start of the read, and a poison pill counts as
// present only from the end of the read. As a result, a slow disk never shortens a wait. Neither a Watcher nor a
// Sender relies on a write until it has read the data back. The clocks of different nodes are never compared.
package sbd
