// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/messaging"
)

// outdatedTicks is how many ticks a possibly outdated replica waits for the other replicas to join.
// After that, its waiting configuration writes fail with an error that says they may be lost.
const outdatedTicks = 20

// ringStep is the least amount by which a ring's sequence number exceeds those of its members' previous
// rings. After a larger step, the other members may have been in a ring without this node.
const ringStep = 4

// freshness tracks whether a replica is known to have all acknowledged writes.
type freshness struct {
	// upToDate is set when a term is established. It is cleared whenever other replicas may go on to
	// acknowledge writes without this one: when the node loses quorum, when this replica drops out
	// of the group or is excluded from it, when a member's node leaves the ring, and in the case that
	// [Core.enterRing] describes. Quorum views alone would not be enough, because a slow reader may
	// never see the one that lacks quorum.
	upToDate bool
	// The hadAllWrites flag is set if the replica has been in a group that is entitled to a term,
	// and has neither lost quorum nor dropped out of the group since. Unlike upToDate, it needs no
	// disk and outlasts the loss of a member, because recovery depends on it.
	hadAllWrites bool
	// The companions field lists the nodes that are not known to have left this node's ring since
	// [Core.checkCompanions] last ran.
	companions []messaging.NodeID
	checkedIn  uint64 // sequence number of the ring in which [Core.checkCompanions] last ran
	afterGap   bool   // there may have been another ring between that ring and this node's previous one
	waited     int    // ticks for which a write has waited for the other replicas
}

// enterRing records the ID of the latest ring. Only the nodes in the group are known to have stayed with
// this one since the previous ring. If they are fewer than half, the others may have formed a majority
// in between, for example while this node was paused.
func (c *Core) enterRing(id messaging.RingID) {
	if id.Seq > c.ringID.Seq && c.ring != nil && 2*len(nodesOf(c.members)) < len(c.ring.Nodes) {
		c.fresh.upToDate = false
	}
	c.ringID = id
}

// checkCompanions clears the hadAllWrites flag if nodes have joined the ring that may have been part of a
// majority without this node. A node that was paused never sees a ring without quorum in that case.
func (c *Core) checkCompanions() {
	if c.ring == nil || c.ring.Seq < c.ringID.Seq {
		return // the quorum view of the group's ring has yet to arrive
	}
	if c.ring.Seq != c.fresh.checkedIn {
		c.fresh.checkedIn, c.fresh.afterGap = c.ring.Seq, c.ring.Seq > c.fresh.checkedIn+ringStep
		c.doubtCompanions()
	}
	stayed := countIn(c.ring.Members, c.fresh.companions)
	if stayed < len(c.ring.Members) && 2*stayed < len(c.ring.Nodes) {
		c.fresh.hadAllWrites = false
	}
	c.fresh.companions = slices.Clone(c.ring.Members)
}

// doubtCompanions drops the companions that may have been in another ring before the present one. The group
// reports only the departure of nodes that have a replica. Any other node is known to have stayed only if
// the ring numbers leave no room for another ring.
func (c *Core) doubtCompanions() {
	if c.fresh.afterGap && c.fresh.checkedIn >= c.ringID.Seq {
		present := nodesOf(c.members)
		c.fresh.companions = slices.DeleteFunc(c.fresh.companions, func(n messaging.NodeID) bool { return !slices.Contains(present, n) })
	}
}

// noteNodesDown handles the members that have left the group together with their nodes.
func (c *Core) noteNodesDown(left []messaging.MemberChange) {
	for _, l := range left {
		if l.Reason == messaging.ReasonNodeDown {
			c.fresh.upToDate = false
			c.fresh.companions = slices.DeleteFunc(c.fresh.companions, func(n messaging.NodeID) bool { return n == l.Member.Node })
			c.doubtCompanions() // the quorum view may have come first and counted the member
		}
	}
	c.checkCompanions()
}

// mayBeOutdated reports whether a replica outside the group may have a newer document. That is
// possible if the ring's quorum depends on nodes whose replicas have not joined the group. This
// state is normal while a cluster starts, because each node joins the ring before its replica joins
// the group. A write must not be acknowledged in this state, because a merge would discard it.
func (c *Core) mayBeOutdated() bool {
	return c.standingOf(c.self) == standingWeak && !c.fresh.upToDate
}

// checkOutdatedTimeout limits how long a possibly outdated replica waits for the other replicas to
// join. After outdatedTicks, it fails the waiting configuration writes.
func (c *Core) checkOutdatedTimeout() {
	if !c.mayBeOutdated() || len(c.waits) == 0 {
		c.fresh.waited = 0
		return
	}
	c.fresh.waited++
	if c.fresh.waited < outdatedTicks {
		return
	}
	for _, o := range c.waits {
		if o.durable() {
			o.err = madeButUnsafe(cib.CodeTimeout, "but it may be lost, because other nodes may have a newer configuration "+
				"and their cibd is not running: start the whole cluster stack on those nodes")
		}
	}
	c.answerCompletedWrites()
}

// checkSync returns an error for a HeldOnly cib_sync request if the document may lack acknowledged
// writes. Such a request cannot wait for the other replicas as a durable one does, because a
// controller's other writes are queued behind it. Only the origin calls checkSync.
func (c *Core) checkSync(m *message) error {
	if m.Kind != kindWrite || m.Req.Op != cib.OpSync || !m.Req.HeldOnly || !c.watchesRing || !c.hasTerms() {
		return nil
	}
	// The quorum view comes from a stream of its own. Until it arrives, the flag describes an earlier ring.
	if c.fresh.hadAllWrites && c.fresh.checkedIn >= max(c.ringID.Seq, askedRing(m.Req.Data)) {
		return nil
	}
	return &cib.Error{Code: cib.CodeOld, Msg: "Other nodes may have a newer configuration, and their cibd is not running"}
}

// askedRing returns the sequence number of the ring that a cib_sync request names, or 0.
func askedRing(data []byte) uint64 {
	ring, err := document.Parse(data)
	if err != nil {
		return 0
	}
	seq, _ := strconv.ParseUint(document.Get(ring, "seq"), 10, 64) // a missing number names no ring
	return seq
}
