// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/messaging"
)

// The code in this file drops ticket grants that might have been revoked in another partition. A quorum device can
// vote first for partition A, and later for a partition B that has no node in common with A. Partition B then has
// quorum but cannot know which tickets A has revoked, so B must drop all of its own grants.

// A continuity records whether this replica's status section might have missed a ticket revocation. A revocation can
// be missed while a quorum device is voting for another partition.
type continuity uint8

const (
	// The value interrupted means that the status section might have missed a ticket revocation. This is a
	// replica's initial value. A replica also gets this value when it drops out of its group, or when its node has
	// neither quorum nor the quorum device's vote.
	interrupted continuity = iota
	// The value inherited means that this node has no quorum yet, but has received its status section from a member
	// that has kept quorum. That member cannot have missed a ticket revocation, so the status section can be trusted. A
	// node that has just booted has this value until it has connected to the quorum device.
	inherited
	// The value continuous means that the status section has not missed any ticket revocation.
	continuous
)

// memberVotes returns the votes of the nodes in the ring, without those of a quorum device.
func memberVotes(view messaging.QuorumView) (votes uint32) {
	for _, n := range view.Nodes {
		if n.Member {
			votes += n.Votes
		}
	}
	return votes
}

// needsDevice reports whether a ring has quorum only because of a quorum device's vote.
func needsDevice(view messaging.QuorumView) bool {
	return view.Quorate && slices.Contains(view.Flags, "Qdevice") && memberVotes(view) < view.Quorum
}

// replicasNeedDevice reports whether the group contains a majority of the replicas and yet
// would lack quorum without the quorum device's votes.
//
// It ignores the votes of nodes that are in the ring but run no replica. The result can therefore be true even if the
// ring has quorum without the device.
//
// The votes of nodes without a replica are ignored because of the device's lms (last man standing) algorithm. That
// algorithm lets a single node have quorum and revoke a ticket. If the node then rejoins the ring without its replica,
// the node adds a vote, but the other replicas do not learn of the revocation.
func (c *Core) replicasNeedDevice() bool {
	view, present := c.ring.view, nodesOf(c.members)
	view.Nodes = slices.DeleteFunc(slices.Clone(view.Nodes), func(n messaging.Node) bool { return !slices.Contains(present, n.ID) })
	return needsDevice(view) && c.standingIn(c.ring) == standingMajority
}

// setContinuity sets c.continuity. If the value changes while any ticket is granted, setContinuity saves a
// snapshot, so that a restarted daemon still knows whether it may have missed a revocation.
func (c *Core) setContinuity(next continuity) {
	if next == inherited && c.ring != nil && c.ring.Quorate && c.ring.Seq >= c.ringID.Seq {
		next = continuous
	}
	changed := next != c.continuity
	c.continuity = next
	if changed && len(c.grants) > 0 {
		c.checkpoint()
	}
}

// trackContinuity uses a new quorum view to decide whether this replica might have missed a ticket revocation. If
// the node has lost quorum but still has the quorum device's vote, the replica cannot have missed a revocation.
// This happens, for example, when the node lost quorum only because its quorum lease expired.
func (c *Core) trackContinuity(view messaging.QuorumView) {
	switch {
	case c.continuity == inherited:
		c.setContinuity(inherited)
	case !view.Quorate && view.TotalVotes <= memberVotes(view):
		c.setContinuity(interrupted)
	}
}

// dropInherited changes c.continuity from [inherited] to [interrupted], and leaves any other value unchanged. With the
// value inherited, this replica trusts its ticket grants only because another member has kept quorum. The method is
// called when that member might have left or lost quorum, so that the grants can no longer be trusted.
func (c *Core) dropInherited() {
	if c.continuity == inherited {
		c.setContinuity(interrupted)
	}
}

// adoptContinuity decides whether the status section that a synchronization has chosen might
// have missed a ticket revocation, and updates c.continuity accordingly. The argument source
// is the member that supplies the section.
//
// No revocation was missed if this section was in use on at least one member that has kept quorum.
func (c *Core) adoptContinuity(source messaging.MemberID) {
	states := c.sync.states
	hadSection := func(m messaging.MemberID) bool {
		return m == source || states[m].Running && states[m].Lineage == states[source].Lineage
	}
	keptQuorum := func(m messaging.MemberID) bool { return hadSection(m) && states[m].Continuous }
	switch {
	case !slices.ContainsFunc(c.sync.voters, keptQuorum):
		c.setContinuity(interrupted)
	case !keptQuorum(c.self):
		c.setContinuity(inherited)
	}
}

// checkContinuity drops all ticket grants if a member reports that it has regained quorum through the quorum device.
// While that member had no quorum, the device might have voted for another partition, and that partition might have
// revoked the tickets. Every member drops the grants when the report is delivered. This happens before any member tells
// its controller that the CIB is up to date.
//
// No grants are dropped if the replicas have quorum even without the quorum device's vote. In that case, the group
// includes at least one node from every earlier partition that had quorum. Those nodes passed on their ticket
// revocations when the members synchronized.
func (c *Core) checkContinuity(report *ringReport) {
	switch own := c.ring; {
	case report.Interrupted && report.NeedsDevice:
		c.dropGrants()
		c.setContinuity(inherited)
	case own != nil && own.Quorate && !own.NeedsDevice && own.Seq == report.Seq && c.standingOf(c.self) > standingWeak:
		c.setContinuity(continuous)
	case report.Interrupted:
		c.dropInherited()
	}
}

// dropGrants makes the state of every granted ticket unknown. It does not record the tickets as revoked, because
// another partition may still hold them (see [doubts]).
func (c *Core) dropGrants() {
	if len(c.grants) == 0 {
		return
	}
	root := document.Clone(c.root)
	for _, id := range slices.Sorted(maps.Keys(c.grants)) {
		c.doubts = c.doubts.with(c.grants[id], id)
		c.noticeDropped(id, deviceVoteLost)
	}
	for ticket := range document.Children(ticketsOf(root), "ticket_state") {
		if c.grants[document.ID(ticket)] != "" {
			document.Unset(ticket, "granted")
		}
	}
	v := operation.VersionOf(root)
	document.SetVersions(root, v.AdminEpoch, v.Epoch, v.NumUpdates+1)
	old := c.root
	c.root, c.grants, c.record.Granted = root, grants{}, nil
	c.changes++
	c.checkpoint()
	c.act(&Publish{Old: old, New: root, Client: "cibd", Op: cib.OpModify})
	c.persist()
}
