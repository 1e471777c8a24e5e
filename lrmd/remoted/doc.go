// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remoted implements the daemon of a remote node, which runs resources without
// being a member of the ring. The daemon serves an executor through a [link.Door], and
// forwards connections from local tools to the holder: the cluster node that is connected
// to the remote node.
//
// The daemon makes no decisions. Resources keep running while no cluster node is attached,
// and the next holder takes them over as they are. When the daemon is told to stop, it
// first asks the cluster to move the node's resources away.
package remoted
