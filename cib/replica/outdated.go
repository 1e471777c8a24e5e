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

// outdatedTicks limits how long a possibly outdated replica waits for the other replicas to join, in ticks. When
// the limit is reached, each unacknowledged configuration write fails with an error that warns that the write
// might be lost.
const outdatedTicks = 20

// ringStep is the minimum increase in the sequence number from one ring to the next. If this node sees a larger
// increase, the other nodes might have formed a ring without this node in the meantime.
const ringStep = 4

// freshness tracks whether a replica is known to have all acknowledged writes.
type freshness struct {
	// upToDate is set when a term is established. It is cleared in each of the following
	// situations, because other replicas might then acknowledge writes without this one:
	//
	//   - The node loses quorum.
	//   - This replica drops out of the group or is excluded from it.
	//   - A member's node leaves the ring.
	//   - The ring changes while the group has fewer than half of the nodes (see [Core.enterRing]).
	//
	// The first condition alone would not be enough. A replica that reads its quorum views
	// slowly may skip the view that reports the loss of quorum.
	upToDate bool
	// If hadAllWrites is set, the replica tells its controller that the CIB is up to date. The controller cannot begin
	// to recover resources until it has been told so. To keep recovery fast, the flag has weaker conditions than
	// upToDate, and setting it needs no disk write.
	//
	// The flag is set when [Core.speaksForCluster] returns true, or when another member
	// reports that its own flag is set. It is cleared when the replica loses quorum or drops
	// out of the group. [Core.checkCompanions] can clear it too. The flag normally stays set
	// when another member leaves.
	hadAllWrites bool
	// The missedNothing flag is set if no other node can have acknowledged a change that this replica lacks. It is
	// cleared together with hadAllWrites, but quorum alone does not set it: a node that starts alone may have quorum
	// through two_node or a device. See [Core.learnCompleteness].
	missedNothing bool
	// The hasRival flag is set when a node of a two_node cluster loses its peer, which may still run and has quorum too. It is
	// cleared when the peer's replica returns, or when the controller reports that the peer has been fenced or has left.
	hasRival bool
	// The companions field lists the nodes that have stayed in this node's ring, as far as this replica knows. The list
	// covers the time since the latest call to [Core.checkCompanions].
	companions []messaging.NodeID
	checkedIn  uint64 // sequence number of the ring in which [Core.checkCompanions] last ran
	// afterGap is set if this node might have missed a ring. That is the case if the ring sequence numbers skipped
	// ahead just before the ring that is recorded in the field checkedIn.
	afterGap bool
	waited   int // ticks for which a write has waited for the other replicas
}

// enterRing records the ID of the latest ring. For a new ring, it also clears the upToDate flag if the process group
// has fewer than half of the cluster's nodes. The nodes outside the group may have formed a majority and acknowledged
// writes since the previous ring, for example while this node was paused. Only the group's members are known to have
// stayed with this node.
func (c *Core) enterRing(id messaging.RingID) {
	if id.Seq > c.ringID.Seq && c.ring != nil && 2*len(nodesOf(c.members)) < len(c.ring.Nodes) {
		c.fresh.upToDate = false
	}
	c.ringID = id
}

// checkCompanions stops the replica from reporting its CIB as up to date (it clears
// hadAllWrites) if other nodes might have formed a majority without this node. That is
// possible if both of the following hold:
//
//   - Nodes have joined the ring since the previous check.
//   - Fewer than half of all nodes have been in this node's ring the whole time.
//
// Watching for a loss of quorum would not be enough, because a paused node does not notice
// that it has lost quorum.
func (c *Core) checkCompanions() {
	if c.ring == nil || c.ring.Seq < c.ringID.Seq {
		return // the quorum view for the group's current ring has not arrived yet
	}
	if c.ring.Seq != c.fresh.checkedIn {
		c.fresh.checkedIn, c.fresh.afterGap = c.ring.Seq, c.ring.Seq > c.fresh.checkedIn+ringStep
		c.doubtCompanions()
	}
	stayed := countIn(c.ring.Members, c.fresh.companions)
	if stayed < len(c.ring.Members) && 2*stayed < len(c.ring.Nodes) {
		c.fresh.hadAllWrites, c.fresh.missedNothing = false, false
	}
	c.fresh.companions = slices.Clone(c.ring.Members)
}

// doubtCompanions handles a gap in the ring sequence numbers, which means that other nodes
// might have been in a separate ring for a while. If there was no gap, it does nothing.
//
// After a gap, only the members of the process group are known to have stayed with this node.
// A node that runs no replica could have left and returned unnoticed. The method therefore
// removes such nodes from freshness.companions, the list of nodes that have stayed in this
// node's ring.
func (c *Core) doubtCompanions() {
	if c.fresh.afterGap && c.fresh.checkedIn >= c.ringID.Seq {
		present := nodesOf(c.members)
		c.fresh.companions = slices.DeleteFunc(c.fresh.companions, func(n messaging.NodeID) bool { return !slices.Contains(present, n) })
	}
}

// noteNodesDown handles the members that left the group because their nodes left the ring. Those
// members may go on to acknowledge writes elsewhere, so this replica no longer counts as up to date.
func (c *Core) noteNodesDown(left []messaging.MemberChange) {
	for _, l := range left {
		if l.Reason == messaging.ReasonNodeDown {
			c.fresh.upToDate = false
			c.fresh.companions = slices.DeleteFunc(c.fresh.companions, func(n messaging.NodeID) bool { return n == l.Member.Node })
			// Check again for a gap in the ring numbers. An earlier check might have run while the departed member was
			// still in the member list.
			c.doubtCompanions()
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

// checkSync refuses a cib_sync request that has the HeldOnly flag if the document might lack acknowledged writes. (A
// request without the flag would wait for the missing replicas to join.) The controller sets the flag because it cannot
// afford to wait: the waiting request would block the controller's other writes. Only the replica that sent the request
// calls checkSync. A request that passes can also end the isolation of a survivor (see [Core.learnOfFencing]).
func (c *Core) checkSync(m *message) error {
	if m.Kind != kindWrite || m.Req.Op != cib.OpSync || !m.Req.HeldOnly || !c.watchesRing {
		return nil
	}
	// The quorum view may arrive later than the group's events. Until it does, hadAllWrites describes an
	// earlier ring and cannot be trusted.
	if c.fresh.hadAllWrites && c.fresh.checkedIn >= max(c.ringID.Seq, askedRing(m.Req.Data)) {
		c.learnOfFencing(m.Req.Data)
		return nil
	}
	return &cib.Error{Code: cib.CodeOld, Msg: "Other nodes may have a newer configuration, and their cibd is not running"}
}

// checkCurrent refuses a [cib.OpModifyIfCurrent] request if the group has no established
// [term] or this replica's disk has failed. It runs before the request is sent to the group.
// After a refusal, the client is expected to send a cib_sync request and wait for the result.
// That is safer than attempting the write: a failed cib_sync request changes nothing, whereas
// a failed write might still have taken effect.
//
// All members check the term again when they apply the request, because the group might have
// changed by then. A request with an ID is never refused here, because it might be the retry
// of a write that has taken effect.
func (c *Core) checkCurrent(m *message) error {
	if m.Kind != kindWrite || m.Req.Op != cib.OpModifyIfCurrent || m.Req.ID != "" || c.writesInTerm(c.self) && !c.diskFailed {
		return nil
	}
	return notCurrentError()
}

func notCurrentError() error {
	return &cib.Error{Code: cib.CodeOld, Msg: "The configuration is not known to be current: synchronize and read it again"}
}

// askedRing returns the sequence number of the ring that a cib_sync request names, or 0.
func askedRing(data []byte) uint64 {
	ring, err := document.Parse(data)
	if err != nil {
		return 0
	}
	seq, _ := strconv.ParseUint(document.Get(ring, "seq"), 10, 64) // a missing number yields 0
	return seq
}
