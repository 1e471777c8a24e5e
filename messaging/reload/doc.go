// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package reload changes the configuration atomically, on all nodes of the ring or on
// none. It is a pure state machine.
//
// # Rounds
//
// Each reload attempt is called a round. The node that is asked to reload (the origin) reads its configuration
// file and multicasts a Prepare message, which contains the file's cluster-wide settings. When Prepare is
// delivered, each member reads and validates its own file. The member then multicasts a Vote message, which
// contains the digest of its settings and any errors.
//
// The round is decided when the last vote is delivered. All members count the same votes at the same point in the
// total order. No third message is therefore needed, and every member learns the outcome even if the origin
// crashes. If all files are valid and equal, every member emits [Commit]. Otherwise every member emits [Drop], and
// the origin reports each node's errors to the client.
//
// Before a node votes, it gets ready to communicate under the new configuration. For example, it starts to accept
// a new key or to listen on a new address. When a round commits, each node can therefore rely on all other nodes
// being ready.
//
// # Ring changes
//
// A round belongs to one ring and is aborted when that ring ends. Its messages carry the ring ID
// and are ignored on any other ring, so no node commits late.
//
// A node can still miss a commit if it is cut off just as the last vote is delivered, and no protocol can prevent
// that. To detect a missed commit, nodes number their committed configurations. Whenever a ring forms, each node
// announces the number and the digest of its configuration ([Stamp]). If a node sees a higher number than its own,
// it rereads its file ([Behind]). If the file contains the missed change, the node applies the file. Otherwise the
// node logs a warning ([Differs]).
//
// The package does not read files or keep time. Its caller does both.
package reload
