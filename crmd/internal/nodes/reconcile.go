// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package nodes

import "time"

// CutOffAttr is the node_state attribute that stores [Record.AwaitsUnfencing], so that the flag
// survives controller restarts.
const CutOffAttr = "cut_off"

// UnfencedAttr is the transient attribute that stores the time of a node's last unfencing. The value "0" means
// that the node must be unfenced again, because a fence device might have revoked the node's access after the last
// unfencing.
const UnfencedAttr = "#node-unfenced"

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

// Reconcile updates the record from the node's entry in the CIB. Pass the zero Entry if the
// CIB has no entry for the node. The argument "replaced" is true if the whole CIB was
// replaced, as happens when partitions merge.
//
// If the CIB shows the node as down, the record copies that state, so that the state survives
// a loss of the CIB's status section. Because this controller did not see the node go down,
// the record is marked as unverified. An unverified record stops treating the node as down if
// the CIB later shows the node as a member. After a call of [Registry.Distrust], a missing CIB
// entry has the same effect.
func (r *Record) Reconcile(e Entry, replaced bool, now time.Duration) {
	if !e.Down && r.ExpectedDown() && r.isContradicted(e, replaced) {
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

// isContradicted reports whether the CIB entry should override this record. It is called if the record shows the node
// as down but the entry does not.
func (r *Record) isContradicted(e Entry, replaced bool) bool {
	if e.Remote && e.Up && r.recordedAsDown {
		return true
	}
	return r.isUnverified && (e.Up || r.isOutdated) && (replaced || r.recordedAsDown)
}

// trustsDownEntry reports whether to believe a CIB entry that shows the node as down. Such an entry
// can be out of date, for example while a remote node is being connected or a cluster node is
// joining.
func (r *Record) trustsDownEntry(e Entry) bool {
	if e.Remote {
		return r.Is(Unknown, Member)
	}
	return r.Is(Unknown, Pending)
}

// Idle records that the node's history shows no active resource.
func (r *Record) Idle(now time.Duration) {
	if r.AwaitsIdle() {
		r.confirmReport(fenceConfirmed, now)
	}
	r.Apply(resourcesStopped, now)
}

// Recorded reports whether the CIB has shown the node as down since the record's state last changed.
func (r *Record) Recorded() bool { return r.recordedAsDown }
