// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package remoted implements the daemon of a remote node, which runs resources without being a cluster member. The
// daemon serves an executor through a [link.Door]. It also forwards connections from local tools to the cluster
// node that is attached to the remote node.
//
// The daemon makes no decisions. Resources keep running while no cluster node is attached, and the next cluster
// node to attach takes them over as they are. When the daemon is told to stop, it first asks the cluster to move
// the node's resources away.
package remoted
