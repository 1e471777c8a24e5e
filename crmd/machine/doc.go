// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package machine collects the facts about a node that the CIB does not hold: its clock, disks, daemons, links and
// certificates. It does not judge them; package admin/health does.
//
// [Inspect] only reads, and needs no privileges beyond access to the daemons' sockets. It leaves out what the caller
// may not read. A report contains no secrets.
package machine
