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

// A quorum device can vote first for one partition and then for another that has no node in common with
// it. The second partition then has quorum, but no merge has told it which tickets the first one revoked.
// This file drops the grants of such a partition.

// A continuity records whether a quorum device may have voted for a partition that does not share this
// replica's status section.
type continuity uint8

const (
	// interrupted means that it may have. A replica starts in this state, and returns to it when it drops out
	// of its group, or has neither quorum nor the device's vote.
	interrupted continuity = iota
	// inherited means that this node has no quorum yet, but has the section of a member that kept it. A node that
	// has just booted is in this state until it has reached the device.
	inherited
	// continuous means that the section has missed no revocation.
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

// replicasNeedDevice reports whether the group counts as a majority although its own votes would not give quorum
// without the device. With the algorithm lms, a node that has no replica may then be the only one that knows of a
// revocation, even if the ring needs no device.
func (c *Core) replicasNeedDevice() bool {
	view, present := c.ring.view, nodesOf(c.members)
	view.Nodes = slices.DeleteFunc(slices.Clone(view.Nodes), func(n messaging.Node) bool { return !slices.Contains(present, n.ID) })
	return needsDevice(view) && c.standingIn(c.ring) == standingMajority
}

// setContinuity changes the state. It saves a snapshot if a grant depends on the state, so that a restart
// does not forget an interruption.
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

// dropInherited is called when the member that supplied the status section may have left or lost quorum.
func (c *Core) dropInherited() {
	if c.continuity == inherited {
		c.setContinuity(interrupted)
	}
}

// adoptContinuity sets the state for the status section that a synchronization chose. The section is
// current if any of the members that had it has kept quorum. Older releases do not report that, so their
// sections are trusted.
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

// checkContinuity handles a member's ring report. If the member has regained quorum through the device,
// all members drop their grants at this position in the message order. That happens before any of them
// tells a controller that the CIB is current. Replicas that have quorum without the device overlap
// every earlier quorum, so the merge has already ended the revoked grants.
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

// dropGrants makes the state of every granted ticket unknown. It records no revocation (see [doubts]).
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
