// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// CutOffAttr is the attribute of node_state that keeps [Record.AwaitsUnfencing] across restarts of the controllers.
const CutOffAttr = "cut_off"

// An Entry summarizes what the status section of the CIB says about a node.
type Entry struct {
	// Remote is set for a remote or guest node.
	Remote bool
	// Up is set if the node is expected to be a member, or if the remote node is connected.
	Up bool
	// Down is set if the node was shut down or fenced.
	Down bool
	// Active is set if the node's history shows a resource that may be active.
	Active bool
}

// Reconcile compares the record with the CIB. The argument replaced is true if the whole
// document was replaced, as happens when partitions merge.
//
// If the CIB shows the node as down, the record stores that state, which then survives a
// loss of the status section. If the record is unverified (see [Registry.Distrust]) and
// the CIB shows that the node has become a member again, the record's state is discarded.
func (r *Record) Reconcile(e Entry, replaced bool, now time.Duration) {
	if e.Up && r.ExpectedDown() && r.isContradicted(e, replaced) {
		r.Apply(contradicted, now)
	}
	switch {
	case e.Remote && e.Up:
		r.Apply(recordedConnected, now)
	case e.Down && !e.Active && r.trustsDownEntry(e):
		r.Apply(recordedDown, now)
		r.isUnverified = true
	}
	if e.Down && r.ExpectedDown() {
		r.recordedAsDown = true
	}
}

// isContradicted reports whether the record is outdated, given a CIB entry that shows the
// node as up.
func (r *Record) isContradicted(e Entry, replaced bool) bool {
	if e.Remote && r.recordedAsDown {
		return true
	}
	return r.isUnverified && (replaced || r.recordedAsDown)
}

// trustsDownEntry reports whether the record should believe a CIB entry that shows the node as
// down. Such an entry can be out of date. It still shows a remote node as down during a
// connection attempt, and a cluster node as down during its join.
func (r *Record) trustsDownEntry(e Entry) bool {
	if e.Remote {
		return r.Is(Unknown, Member)
	}
	return r.Is(Unknown, Pending)
}

// Idle notes that the node's history shows no active resource.
func (r *Record) Idle(now time.Duration) { r.Apply(resourcesStopped, now) }

// Recorded reports whether the CIB has shown that the node is down.
func (r *Record) Recorded() bool { return r.recordedAsDown }
