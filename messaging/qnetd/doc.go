// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package qnetd implements the arbitration server, which gives its vote to at most one
// partition of each connected cluster.
//
// [Core] is a pure state machine. Its inputs are connections, messages and time, and
// its outputs are messages. Clusters are identified by name, and each client is one
// node. A client reports the configured nodes, its membership and ring ID, and its
// heuristics result. Once the reports within each partition agree, the algorithm (such
// as [qnet.FFSplit] or [qnet.LMS]) picks the winning partition.
//
// The vote moves in two steps. First, the server withdraws the vote from every node outside the winning partition.
// The server waits until each of those nodes has acknowledged the withdrawal or has timed out. Second, the server
// grants the vote to the winning partition. Two partitions therefore never have the vote at once.
//
// This guarantee also depends on the clients. If the server does not answer, a client must stop using the vote within a
// time limit. The time limit is [SilentFactor] heartbeat intervals, counted from when the client sent the last request
// that got an answer.
//
// Subpackage serve provides the sockets and TLS.
package qnetd
