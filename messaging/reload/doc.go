// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package reload changes the configuration atomically, on all nodes of the ring or on
// none. It is a pure state machine.
//
// # Rounds
//
// The node that is asked to reload (the origin) reads its configuration file and multicasts Prepare
// with the file's cluster-wide settings. When Prepare is delivered, each member reads and validates
// its own file and multicasts a Vote with the digest of its settings and any errors. The round is
// decided when the last vote is delivered. All members count the same votes at the same point in
// the total order, so no third message is needed, and every member learns the outcome even if the
// origin crashes. If all files are valid and equal, every member emits [Commit]. Otherwise every
// member emits [Drop], and the origin's answer lists each node's errors.
//
// Before it votes, a node prepares everything that the others will rely on, such as
// accepting a new key or listening on a new address. A commit therefore proves that all
// nodes are ready.
//
// # Ring changes
//
// A round belongs to one ring and is aborted when that ring ends. Its messages carry the ring ID
// and are ignored on any other ring, so no node commits late.
//
// A node can still miss a commit if it is partitioned just as the last vote is delivered. No protocol can prevent
// that. Committed changes are therefore numbered. Whenever nodes form a ring, each node announces the number and
// the digest of its configuration ([Stamp]). A node whose number is lower than another member's rereads its file
// ([Behind]). If the file contains the missed change, the node applies the file. Otherwise the node logs a warning
// ([Differs]).
//
// The package does not read files or keep time. Its caller does both.
package reload
