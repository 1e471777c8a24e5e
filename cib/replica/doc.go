// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package replica is the replication of the CIB, as a pure core: events in,
// actions out.
//
// The replicas are the members of one process group. Each write is one message
// of the group; all members deliver the same messages in the same order and
// apply them, so that they have the same document without further agreement.
//
// # Acknowledgement
//
// A member delivers its own message possibly before any other member has it.
// So the origin answers its client only when (1) it has applied the write, (2)
// a majority of the group has echoed it, and (3) if it changes the configuration,
// it is on the origin's disk and on a majority of disks. The members next to the
// origin echo, with one small cumulative message at a time. When the group shrinks,
// the survivors have the same messages (virtual synchrony). If half or more of the
// group remain, they stamp and store the waiting writes again; otherwise these
// are answered as uncertain.
//
// # Meeting
//
// When members join, each member states version and digest of its document and
// in which earlier group it stood. When all have stated, each computes the
// same choice, by admin_epoch, identity, term and version (docs/design/cib.md).
// The status section comes from a running group, because a daemon that just
// started knows nothing of the present.
// The two chosen members send their parts; meanwhile writes are held back,
// and applied when all have the document. If the group changes before, all
// begin anew, and each origin sends its held writes again.
//
// A member that hangs does not hold up the others: after a time those that
// stood in a group with it say that the meeting goes on without it, and the origin of
// a write that waits asks all members instead of its neighbours what they have.
//
// What a replaced document had and the new one has not is reported as a
// patchset, with a warning where it was written in a partition.
//
// # Versions
//
// Replicas of different releases form one group. Each states the range of protocol
// versions that it speaks, and the highest that all speak is in use until the next
// meeting. Messages only gain fields, which an older release skips; what a version
// adds to the meaning of a message takes effect at the same place in the order on
// all replicas. A replica that does not speak the version that the running cluster
// uses is left out: it answers reads, refuses writes, and says which node to
// upgrade.
//
// # Checks
//
// Every checkEvery writes the members compare digests; if they differ, they
// meet anew.
package replica
