// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qdevice implements the client side of arbitration by a server. It reports the
// node's ring to the server and passes the server's vote to the node.
//
// [Core] is a pure state machine. Its inputs are connection events, messages, time and heuristics
// results. Its outputs are messages and votes.
//
// The server's vote is valid for one ring. The node drops the vote when the ring changes, when the server
// withdraws the vote, or when the connection ends. The vote also expires if the server stops answering. It lasts
// for [LeaseFactor] heartbeat intervals, counted from when the node sent the last request that got an answer. If a
// node has been silent for 1.5 intervals, the server can therefore safely give the vote to another partition.
//
// If the server is unreachable, the cluster continues with the votes of its nodes alone.
//
// Subpackage client runs the core and provides TLS, timers and heuristics. Subpackage
// disk implements the other kind of quorum device.
package qdevice
