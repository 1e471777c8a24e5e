// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package ringconf edits the text of corosync.conf. An edit touches only the lines that it
// is about, so comments and layout stay. The package does no I/O.
//
// Paths are those of corosync-cmapctl: totem.token, or with the position of a section that
// repeats, nodelist.node.1.name.
package ringconf
