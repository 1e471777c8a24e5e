// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A standing describes what kind of quorum a group has.
type standing uint8

const (
	standingUnknown  standing = iota // no member has reported the ring yet
	standingNone                     // the ring has no quorum
	standingWeak                     // the ring has quorum, but some of its nodes have no replica in the group
	standingQuorum                   // the ring has quorum and all its nodes are in the group: a minor term
	standingMajority                 // the ring has quorum and the group is a majority of the voters: a major term
)

// ringReport is one member's view of the ring.
type ringReport struct {
	Seq     uint64             `codec:"r,omitempty"` // the ring's sequence number
	Quorate bool               `codec:"q,omitempty"`
	Nodes   []messaging.NodeID `codec:"n"`           // all configured nodes; see [unnamedNode]
	Members []messaging.NodeID `codec:"m"`           // the nodes that are in the ring
	Seed    string             `codec:"s"`           // used to derive an identity for a document that has none
	Current bool               `codec:"c,omitempty"` // the sender's hadAllWrites flag; see [freshness]
	// Complete is the sender's missedNothing flag; see [freshness].
	Complete bool `codec:"k,omitempty"`

	NeedsDevice bool `codec:"d,omitempty"` // the ring, or a majority of the replicas, has quorum only with a device's vote
	Interrupted bool `codec:"i,omitempty"` // the sender's status section may have missed a revocation; see [continuity]

	view messaging.QuorumView // the source of this member's own report; it is not sent
}

// onQuorumView handles a new quorum view.
func (c *Core) onQuorumView(view messaging.QuorumView) {
	report := ringReport{Seq: view.Ring.Seq, Quorate: view.Quorate, Nodes: configuredNodes(view), Seed: c.seed}
	for _, n := range view.Nodes {
		if n.Member {
			report.Members = append(report.Members, n.ID)
		}
	}
	report.NeedsDevice, report.view = needsDevice(view), view
	c.noticeRival(&report)
	c.ring = &report
	c.trackContinuity(view)
	c.lostQuorum = c.lostQuorum || !view.Quorate
	c.fresh.upToDate = c.fresh.upToDate && view.Quorate
	c.fresh.hadAllWrites = c.fresh.hadAllWrites && view.Quorate
	if !view.Quorate {
		c.fresh.missedNothing, c.completeIn = false, 0
	}
	if view.Ring.Seq > c.ringID.Seq {
		c.enterRing(view.Ring)
		c.checkpoint()
	}
	c.checkCompanions()
	c.reportRing()
}

// reportRing sends this member's quorum view to the group. It sends nothing if the view describes an older ring than
// the group's current ring. If the view describes a newer ring, the method sends the report, but the report has no
// effect. The group changes before the report arrives, and the new group ignores reports from the old one.
func (c *Core) reportRing() {
	if c.mode == ModeReady && c.ring != nil && c.ring.Seq >= c.ringID.Seq {
		report := *c.ring
		report.Current, report.Interrupted = c.fresh.hadAllWrites, c.continuity == interrupted
		report.Complete = c.fresh.missedNothing
		report.NeedsDevice = report.NeedsDevice || c.replicasNeedDevice()
		c.send(message{Kind: kindRing, Tag: c.tag, Ring: &report})
	}
}

// onRingReport handles a member's view of the ring. It determines what kind of quorum the group has, and proposes
// a term if the group has a majority or includes every node of a quorate ring.
func (c *Core) onRingReport(from messaging.MemberID, report *ringReport) {
	own := c.standingOf(c.self)
	if c.reports == nil {
		c.reports = map[messaging.MemberID]*ringReport{}
	}
	c.reports[from] = report
	c.groupRing = max(c.groupRing, report.Seq)
	c.adoptReport(c.decisiveReport(report))
	c.checkContinuity(report)
	// If the sender's document contains every acknowledged write, this member's document does too, because the two
	// members have synchronized. This conclusion holds only for a report about the current ring. If the report is
	// about an earlier ring, the group's membership might be about to change.
	if c.ring != nil && c.ring.Quorate && report.Seq == c.ring.Seq && (c.speaksForCluster() || report.Current) {
		c.fresh.hadAllWrites = true
	}
	c.learnCompleteness(report)
	if now := c.standingOf(c.self); now != own {
		c.hadQuorum = now > standingNone || now == standingUnknown && c.hadQuorum
		c.requireNewStamps()
	}
	c.answerCompletedWrites()
}

// speaksForCluster reports whether the group's quorum is strong enough for the group to treat
// its document as up to date.
//
// The result is false if the group's majority depends on nodes with new or wiped disks, and some configured node is
// absent. The absent node might have the only copy of an acknowledged write.
//
// A group with at most half of the configured nodes may treat its document as up to date despite the absent nodes. Such
// a group has quorum only through an option such as two_node. By setting that option, the administrator has accepted
// the risk of losing a write.
func (c *Core) speaksForCluster() bool {
	present, configured := countIn(nodesOf(c.members), c.auth.nodes), len(c.auth.nodes)
	lacksVoters := c.auth.standing == standingQuorum && 2*present > configured && present < configured
	return c.standingOf(c.self) > standingWeak && !lacksVoters
}

// decisiveReport returns the ring report that determines what kind of quorum the group has. Any report
// may arrive late, so the order of arrival is ignored. The criteria are, in order:
//
//  1. The newest ring.
//  2. Quorum. A member that has lost quorum affects only its own writes (see [Core.standingOf]).
//  3. The longest node list, which is the safest choice.
func (c *Core) decisiveReport(latest *ringReport) *ringReport {
	var reports []*ringReport
	for _, m := range c.members {
		if r := c.reports[m]; r != nil {
			reports = append(reports, r)
		}
	}
	return slices.MaxFunc(append(reports, latest), func(a, b *ringReport) int {
		return cmp.Or(cmp.Compare(a.Seq, b.Seq), compareBool(a.Quorate, b.Quorate), cmp.Compare(len(a.Nodes), len(b.Nodes)))
	})
}

// adoptReport updates the group's quorum state from a ring report. It does nothing if the kind of
// quorum and the node list are unchanged.
func (c *Core) adoptReport(report *ringReport) {
	next := c.standingIn(report)
	if next == c.auth.standing && slices.Equal(report.Nodes, c.auth.nodes) {
		return
	}
	auth := quorumState{standing: next, nodes: report.Nodes}
	if next == standingWeak {
		auth.minor = c.auth.minor
	}
	c.setQuorumState(auth)
	switch next {
	case standingMajority:
		c.proposeTerm(term{Major: c.record.Promised.Major + 1}, report.Seed)
	case standingQuorum:
		c.proposeTerm(term{Major: c.record.Promised.Major, Minor: c.record.Promised.Minor + 1}, report.Seed)
	}
}

func (c *Core) standingIn(report *ringReport) standing {
	present := nodesOf(c.members)
	switch {
	case !report.Quorate:
		return standingNone
	case c.isMajority(present, report.Nodes):
		return standingMajority
	case countIn(report.Members, present) == len(report.Members):
		return standingQuorum
	}
	return standingWeak
}

// standingOf returns the kind of quorum that applies to the writes of member m. All members
// compute the same result, which is:
//
//   - standingNone, if m itself has reported that it has no quorum;
//   - standingUnknown, if only other members have reported so far that the group has no quorum;
//   - the group's kind of quorum otherwise.
func (c *Core) standingOf(m messaging.MemberID) standing {
	switch report := c.reports[m]; {
	case report != nil && !report.Quorate:
		return standingNone
	case c.auth.standing == standingNone && c.watchesRing:
		return standingUnknown
	}
	return c.auth.standing
}

// isDecided reports whether the group knows yet if a write should get a write number ([stamp]). The argument s is the
// kind of quorum that applies to the write. The result is false while that kind of quorum is unknown, and while a
// proposed term is not yet established.
func (c *Core) isDecided(s standing) bool {
	return s == standingNone || s == standingWeak || s > standingWeak && c.auth.established
}

// mayAcknowledge reports whether this member may acknowledge configuration writes. A member that
// has just gained quorum must wait until the group has received its ring report and has given the
// waiting writes a [stamp].
func (c *Core) mayAcknowledge() bool {
	s := c.standingOf(c.self)
	gainedQuorum := s == standingNone && c.ring != nil && c.ring.Quorate
	return c.mode == ModeReady && c.isDecided(s) && !gainedQuorum && !c.mayBeOutdated()
}
