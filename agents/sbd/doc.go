// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package sbd fences through mailboxes on one to three shared disks, in the format of
// the program sbd. It is pure: readings and time go in, writes and orders come out.
//
// A [Watcher] feeds its node's watchdog only while it has lately found its mailbox free
// of a pill on so many disks that every majority includes one of them. A [Sender] counts
// a node as fenced once one and the same pill has lain in its mailbox, on a majority of
// the disks at once, for msgwait. By then the node has either read the pill or been
// reset by its watchdog.
//
// A reading proves a mailbox free only as of its beginning, and a pill present only from
// its end, so a slow disk shortens no wait. Neither side relies on a write before it has
// read it back. Clocks are never compared.
package sbd
