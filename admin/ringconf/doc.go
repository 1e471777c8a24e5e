// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ringconf edits the text of corosync.conf. An edit changes only the affected lines, so
// comments and layout are preserved. The package does no I/O.
//
// Paths have the same form as in corosync-cmapctl, such as totem.token. A repeated section is
// selected by its index, as in nodelist.node.1.name.
package ringconf
