// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// MaxSnapshotAge is the maximum age of a snapshot from which a replica may resume. The age
// is limited because a ticket manager cannot revoke an expired ticket while no replica is
// running.
const MaxSnapshotAge = time.Minute

// Config holds the stored state with which a replica starts.
type Config struct {
	// Root is the stored document, or nil if there is none. The replica takes ownership of it.
	Root *etree.Element
	// Mark is the replication record that was stored with Root.
	Mark Mark
	// Seed must be unique to this start of this replica. Document identities are derived from it.
	Seed string
	// Now is the wall-clock time, for the date of a new document.
	Now time.Time
	// Snapshot is the encoded [Snapshot] that the previous run of the daemon saved since
	// the last boot, or nil. It may be followed by the changes from a [SnapshotLog].
	Snapshot []byte
	// SnapshotAge is the time since Snapshot was taken.
	SnapshotAge time.Duration
}

// Start creates a replica from what its node has stored. The replica expects a [Quorum] event
// after each [Joined], and one for each change of the quorum view.
func Start(cfg Config) *Core {
	root, rec := cfg.Root, parseMark(cfg.Mark)
	if root == nil {
		root, rec = document.Empty(""), record{ID: createdPrefix + shortHash(cfg.Seed)}
		document.SetVersions(root, 0, 0, 0)
		document.Set(root, "cib-last-written", cfg.Now.Format(operation.WrittenLayout))
	}
	// Clear the stored status section, dc-uuid and have-quorum, because they might be outdated.
	statusOf(root).Child = nil
	document.Unset(root, "dc-uuid")
	document.Set(root, "have-quorum", "0")

	// If the document is imported, note its version. There is no need to write this to disk yet,
	// because the next start computes the same value as long as the document is unchanged.
	rec.Inherited = rec.inherited(operation.VersionOf(root))

	c := New(root)
	c.record, c.mark = rec, rec.mark()
	c.seed, c.watchesRing = shortHash(cfg.Seed), true
	c.section = c.seed
	var saved savedStatus
	switch {
	case decodeSnapshot(cfg.Snapshot, &saved) != nil:
		c.former = formerGrants{rec.Granted, noSnapshot}
	case cfg.SnapshotAge < 0 || cfg.SnapshotAge > MaxSnapshotAge:
		c.former = formerGrants{saved.Status.Grants, oldSnapshot}
	default:
		c.resume, c.saved, c.former = &saved, &saved, formerGrants{saved.Status.Grants, otherStatus}
		c.had.restore(saved.Had)
		c.record.Denied = c.record.Denied.union(saved.Denied)
		c.revisions = saved.Status.Revisions
		if saved.MissedNothing {
			c.completeIn = saved.Ring.Seq
		}
		if !saved.Interrupted {
			c.continuity = continuous
		}
	}
	if saved.Promise.Term.compare(rec.Promised) > 0 {
		c.unstoredPromise = saved.Promise
	}
	return c
}

// A Snapshot is the part of a replica's state that is not stored on disk: the status
// section and the attribute table. It lets a restarted daemon recover that state if no
// other replica has kept it.
type Snapshot struct {
	saved  savedStatus
	status *etree.Element
	group  string // see membership.group
}

// savedStatus is the encoded form of a snapshot. Fields may be added.
type savedStatus struct {
	Ring    messaging.RingID   `codec:"r"`
	Nodes   []messaging.NodeID `codec:"n"` // the nodes in the group
	Version cib.Version        `codec:"v"`
	Status  statusPart         `codec:"s"`
	Section string             `codec:"i,omitempty"` // the identity of the status section
	// The Had field lists the attributes of this node that replicas in other partitions may still hold. The names are
	// sorted.
	Had []string `codec:"h,omitempty"`
	// Interrupted is set if the status section may have missed a ticket revocation; see [continuity].
	Interrupted bool `codec:"g,omitempty"`
	// Denied holds the ticket revocations that the status section has seen. A slow disk may lack some of them.
	Denied denials `codec:"d,omitempty"`
	// Promise is the replica's latest promise, which a failed disk lacks.
	Promise promise `codec:"p"`
	// MissedNothing is the flag of that name in [freshness].
	MissedNothing bool `codec:"m,omitempty"`
}

// Snapshot returns the present state, or nil if the replica is not in a working group.
func (c *Core) Snapshot() *Snapshot {
	if c.mode != ModeReady {
		return nil
	}
	saved := savedStatus{
		Ring:    c.ringID,
		Nodes:   nodesOf(c.members),
		Version: operation.VersionOf(c.root),
		Section: c.section,
		Denied:  c.record.Denied,
		Promise: cmp.Or(c.unstoredPromise, c.record.promise()),
		Had:     slices.Sorted(maps.Keys(c.had.names)),
		Status:  statusPart{Entries: c.table.Entries(), Dampen: c.table.Dampening(), Grants: c.grants, Doubts: c.doubts},
	}
	saved.Status.Revisions = c.revisions.forSnapshot()
	saved.Interrupted, saved.MissedNothing = c.continuity != continuous, c.fresh.missedNothing
	return &Snapshot{saved: saved, status: document.Child(c.root, "status"), group: c.group}
}

// Changes returns a number that grows whenever the result of [Core.Snapshot] may have changed.
func (c *Core) Changes() uint64 { return c.changes }

// Encode returns the value for [Config.Snapshot]. It may be called from any goroutine.
func (s *Snapshot) Encode() []byte {
	saved := s.saved
	if s.status != nil {
		saved.Status.XML = document.Compact(s.status)
	}
	return frame(&saved)
}

// StackStopping reports whether this node's controller has left the cluster or is leaving.
// In that case the replica saves no snapshot when it stops, because transient attributes
// and tickets must not outlive the cluster stack.
func (c *Core) StackStopping() bool {
	state := nodeState(c.root, c.node)
	for nv := range document.All(document.Child(state, "transient_attributes"), "nvpair") {
		if document.Get(nv, "name") == "shutdown" && document.Get(nv, "value") != "0" {
			return true
		}
	}
	return document.Get(state, "crmd") != "online" || document.Get(state, "expected") == "down"
}

// checkpoint asks the caller to save a snapshot before it runs any later action.
func (c *Core) checkpoint() {
	c.checkpointDue = false
	if s := c.Snapshot(); s != nil && c.watchesRing {
		c.act(&Checkpoint{Snapshot: s})
	}
}

// mayResume reports whether the status section may be restored from the snapshot. That is allowed only if every member
// of the snapshot's group is present again. An absent replica may have kept running and changed the status.
func (c *Core) mayResume() bool {
	present := nodesOf(c.members)
	return c.resume != nil && !slices.ContainsFunc(c.resume.Nodes, func(n messaging.NodeID) bool {
		return !slices.Contains(present, n)
	})
}
