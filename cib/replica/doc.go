// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package replica implements CIB replication as a state machine that performs no I/O: it
// takes events and returns actions.
//
// The replicas are the members of one process group. Each write is one message to the group. All members
// receive and apply the same messages in the same order, so they have the same document without any further
// agreement. The member that sends a write is called its origin.
//
// # Acknowledgement
//
// A member may receive its own message before any other member has it. The origin therefore replies to its
// client only when (1) it has applied the write, (2) a majority of the group has confirmed the write with
// an echo, and (3) if the write changes the configuration, it is on the origin's disk and on a majority of
// disks. An echo is a small cumulative acknowledgement. Normally only the members that follow the origin in
// the member list send one.
//
// When the group shrinks, the remaining members have all received the same messages (virtual synchrony). If at
// least half of the members remain, they give each unacknowledged write a new [stamp] (a write number, see below)
// and store it again. If fewer remain, each unacknowledged write fails with an error that says that the write
// might be lost.
//
// # Synchronization
//
// When members join, the group synchronizes ([ModeMeeting]). Each member sends a statement, which describes its
// document: the version, the digest, the replication metadata ([record]), and the name of the member's previous
// group. From these statements, every member chooses the same document. It compares admin_epoch, document
// identity, term and version (see docs/design/cib.md). The status section comes from a running group, because a
// daemon that has just started knows nothing about the current state of the cluster.
//
// The group chooses one member to send the configuration and one to send the status section. Writes
// are held until the transfer is complete. If the group changes before then, the synchronization
// restarts and each member resends its own held writes. A member whose configuration is replaced
// logs the difference. It also saves its old document if the replacement loses changes.
//
// An unresponsive member does not block a synchronization. After a timeout, another member tells the group to
// synchronize without it. Only a member that was previously in a group with the unresponsive member may give this
// instruction. An unresponsive member does not block writes either. Normally only some members acknowledge a write
// with an echo, but after a timeout the write's origin asks all members for an echo.
//
// # Terms and stamps
//
// A [term] numbers a period in which one group of replicas had quorum, much like a term in Raft. There are two
// kinds of term. A group that contains a majority of the replicas starts a major term. A group that has quorum
// without such a majority, as the option two_node allows, starts a minor term. A [stamp] numbers a configuration
// write within its term. When partitions merge, the terms and stamps show which document has the acknowledged
// writes.
//
// # Protocol versions
//
// Replicas of different releases can form one group. Each states the range of protocol versions that it
// supports, and the group uses the highest common version until the next synchronization. New versions only
// add fields to messages, and a replica skips unknown fields. A new behavior takes effect at the same
// position in the message order on all replicas. A replica that does not support the version of the running
// cluster is excluded: it serves reads, and refuses writes with an error that names the node to upgrade.
//
// # Consistency checks
//
// Each echo carries a checksum of the results of the writes so far. The members also compare digests of the
// whole document when writes pause and every checkEvery writes. If they differ, the group synchronizes
// again.
package replica
