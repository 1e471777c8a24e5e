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

// The code in this file drops granted tickets that may have been revoked in another partition. A quorum device can
// vote first for one partition, and later for a second partition that has no node in common with the first. The
// second partition then has quorum, but cannot know which tickets the first one revoked, so it must drop all of its
// grants.

// A continuity records whether this replica's status section may have missed a ticket revocation because a quorum
// device voted for another partition.
type continuity uint8

const (
	// interrupted means that the status section may have missed a revocation. A replica starts in this state, and
	// returns to it when it drops out of its group, or has neither quorum nor the device's vote.
	interrupted continuity = iota
	// inherited means that this node has no quorum yet, but has received the status section from a member that
	// kept quorum. A node that has just booted is in this state until it has connected to the quorum device.
	inherited
	// continuous means that the status section has missed no revocation.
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

// replicasNeedDevice reports whether the replicas in the group are a majority but still need the quorum device's
// votes for quorum. It counts only the votes of nodes that run a replica, so it can return true even if the whole
// ring does not need the device.
//
// This matters with the device's lms (last man standing) algorithm, which lets a single node have quorum and revoke a
// ticket. Until that node's replica runs, the other replicas cannot learn of the revocation.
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

// trackContinuity uses a new quorum view to decide whether this replica may have missed a ticket revocation. Losing
// quorum does not imply that if the node still has the quorum device's vote, as it does when only its quorum lease
// expires.
func (c *Core) trackContinuity(view messaging.QuorumView) {
	switch {
	case c.continuity == inherited:
		c.setContinuity(inherited)
	case !view.Quorate && view.TotalVotes <= memberVotes(view):
		c.setContinuity(interrupted)
	}
}

// dropInherited records that this replica may have missed a ticket revocation, if it was relying on another member's
// quorum (the state "inherited"). It is called when that member may have left or lost quorum.
func (c *Core) dropInherited() {
	if c.continuity == inherited {
		c.setContinuity(interrupted)
	}
}

// adoptContinuity decides whether the status section that a synchronization chose may have missed a ticket
// revocation. The argument is the member that supplies the section. The section is trusted if at least one of the
// members that were using it has kept quorum. It is also trusted if the group includes an older release, because
// those releases do not report whether they kept quorum.
func (c *Core) adoptContinuity(source messaging.MemberID) {
	states := c.sync.states
	hadSection := func(m messaging.MemberID) bool {
		return m == source || states[m].Running && states[m].Lineage == states[source].Lineage
	}
	keptQuorum := func(m messaging.MemberID) bool { return hadSection(m) && states[m].Continuous }
	switch {
	case c.hasTerms() && !slices.ContainsFunc(c.sync.voters, keptQuorum):
		c.setContinuity(interrupted)
	case !keptQuorum(c.self):
		c.setContinuity(inherited)
	}
}

// checkContinuity drops all ticket grants if a member reports that it has regained quorum through the quorum device,
// because another partition may have revoked the tickets in the meantime. All members drop the grants when that
// report is delivered, before any of them tells a controller that the CIB is up to date.
//
// No grants are dropped if the replicas have quorum without the device. Such a group shares a node with every
// earlier partition that had quorum, so the merge has already applied all revocations.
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
