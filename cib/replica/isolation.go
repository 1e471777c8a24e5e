// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/hazard"
	"github.com/quorate/quorate/messaging"
)

// isComplete reports whether no other node can have acknowledged a change that this replica lacks, or can do so now.
func (c *Core) isComplete() bool { return c.fresh.missedNothing && !c.fresh.hasRival || !c.watchesRing }

// Isolation returns the reason why a later merge could discard a configuration change that is made on this replica now.
// It returns "" if the replica has quorum and has missed no change.
func (c *Core) Isolation() string {
	switch {
	case c.isComplete():
		return ""
	case c.fresh.missedNothing:
		return hazard.UnfencedPeer
	case c.ring != nil && !c.ring.Quorate:
		return "this node has no quorum"
	case c.ring == nil || c.mode != ModeReady:
		return "this node is still synchronizing with the other nodes"
	}
	return "this node may have missed changes that a node which is now absent has made"
}

// learnCompleteness sets the flag missedNothing (see [freshness]) after a member's report about the current, quorate ring.
// The group's document has every acknowledged change in four cases: the group is a majority of the voters, it has all
// configured nodes, one member has missed nothing, or the daemon had missed nothing and has only restarted within this ring.
func (c *Core) learnCompleteness(report *ringReport) {
	if c.ring == nil || !c.ring.Quorate || report.Seq != c.ring.Seq {
		return
	}
	present := nodesOf(c.members)
	hasAll := countIn(present, c.ring.Nodes) == len(c.ring.Nodes)
	hasRestarted := c.completeIn != 0 && c.completeIn == c.ring.Seq && countIn(c.ring.Members, present) == len(c.ring.Members)
	if c.standingOf(c.self) == standingMajority || hasAll || report.Complete || hasRestarted {
		c.fresh.missedNothing = true
	}
	c.fresh.hasRival = c.fresh.hasRival && !hasAll
	c.assureWrites()
}

// noticeRival sets the flag hasRival (see [freshness]) if a new quorum view leaves this node alone under two_node.
func (c *Core) noticeRival(next *ringReport) {
	if !slices.Contains(next.view.Flags, "2Node") || len(next.Members) > 1 || c.ring != nil && len(c.ring.Members) == 1 {
		return
	}
	c.fresh.hasRival = true
	// If this node's controller has left or has not joined yet, the peer need not fence this node, and accepts changes at once.
	c.fresh.missedNothing = c.fresh.missedNothing && !c.StackStopping()
}

// learnOfFencing clears the flag hasRival if a cib_sync request of this node's controller says that the peer is accounted for.
func (c *Core) learnOfFencing(data []byte) {
	if !c.fresh.hasRival || askedRing(data) != c.ring.Seq {
		return
	}
	if ring, err := document.Parse(data); err == nil && document.Get(ring, "sole") == "true" {
		c.fresh.hasRival = false
		c.assureWrites()
	}
}

// noteAssurance updates record.Assured. It must be called before the document gets a new [stamp].
func (c *Core) noteAssurance() {
	switch {
	case c.isComplete() || c.auth.standing == standingMajority:
		c.record.Assured = nil
	case c.record.Assured == nil:
		c.record.Assured = new(c.record.Written)
	}
}

// assureWrites restores the full rank of an isolated replica's writes once they are known to conflict with no acknowledged change.
func (c *Core) assureWrites() {
	if c.isComplete() && c.record.Assured != nil {
		c.record.Assured = nil
		c.persist()
		c.requireNewStamps() // The waiting writes are safe only with the new record.
	}
}

// assured returns the latest stamp that the document got while its replica was not isolated.
func (r *record) assured() stamp {
	if r.Assured != nil {
		return *r.Assured
	}
	return r.Written
}

// discountIsolatedWrites keeps forced changes from replacing acknowledged ones. If a document lacks a write that another
// member may have acknowledged, it is ranked as it was before its replica became isolated.
func (s statements) discountIsolatedWrites(members []messaging.MemberID) {
	for _, m := range members {
		st := s[m]
		own := st.Record.assured()
		isAhead := func(o messaging.MemberID) bool {
			rec := s[o].Record
			other := rec.assured()
			order := other.Term.compare(own.Term)
			isLater := order > 0 || order == 0 && (other.Index > own.Index || other.Weak > own.Weak)
			return rec.ID == st.Record.ID && isLater && !st.Record.contains(rec.Last)
		}
		if st.Record.Assured != nil && slices.ContainsFunc(members, isAhead) {
			st.Record.Written, st.Survivor = own, false
			s[m] = st
		}
	}
}
