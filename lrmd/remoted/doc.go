// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remoted is the daemon of a machine that runs resources without being a member of
// the ring: the executor behind a [link.Door], and sockets for the tools that lead to the
// cluster node that holds the connection.
//
// It decides nothing. Resources run on while no node is attached, and the next holder
// finds them as they are. Told to end, it has the cluster move them away first.
package remoted
