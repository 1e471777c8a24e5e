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

// A quorum device can vote first for one partition, and later for a second partition that has no node in common
// with the first. The second partition then has quorum, but does not know which tickets the first partition
// revoked. The code in this file drops the ticket grants of the second partition.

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

// replicasNeedDevice reports whether the replicas in the group count as a majority, but their nodes have too few
// votes for quorum without the quorum device. This matters with the device's lms (last man standing) algorithm,
// even if the ring has quorum without the device. A node whose replica is not running may be the only node that
// knows of a ticket revocation.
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

// trackContinuity handles a new quorum view. A loss of quorum is harmless if the node keeps the device's
// vote, as it does when only its quorum lease expires.
func (c *Core) trackContinuity(view messaging.QuorumView) {
	switch {
	case c.continuity == inherited:
		c.setContinuity(inherited)
	case !view.Quorate && view.TotalVotes <= memberVotes(view):
		c.setContinuity(interrupted)
	}
}

// dropInherited changes c.continuity from inherited to interrupted. It is called when the member that supplied the
// status section may have left or lost quorum.
func (c *Core) dropInherited() {
	if c.continuity == inherited {
		c.setContinuity(interrupted)
	}
}

// adoptContinuity updates c.continuity after a synchronization has chosen the status section of the member source.
// That section has missed no revocation if any member that already had the section has kept quorum. Older releases
// do not report whether they kept quorum, so their status sections are trusted.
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

// checkContinuity handles a member's ring report. If the member has regained quorum through the quorum device, all
// members drop their ticket grants at this position in the message order. They do so before any of them tells a
// controller that the CIB is up to date.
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
