// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"slices"

	"github.com/quorate/quorate/messaging"
)

// quorumState holds the [term] of the current group of replicas, and the kind of quorum that the group has. The
// state is computed only from messages that all members receive in the same order. All members therefore have the
// same state after each message.
type quorumState struct {
	standing standing
	nodes    []messaging.NodeID // the configured nodes; see [unnamedNode]
	term     term               // the proposed term, for standingQuorum and standingMajority
	// The promises map holds each member's answer to the proposed election [term]. The value is
	// true if the member has stored the term.
	promises    map[messaging.MemberID]bool
	established bool
	// The minor field holds the [term] that the group established while it had quorum without a majority of the
	// replicas. That term stays valid even if the ring gains a node whose replica is not running. This happens
	// briefly whenever a node restarts, because the node joins the ring before its replica joins the group.
	minor term
	// The stamped flag is set if the document's latest change has been given a write number ([stamp]) under this
	// quorum state.
	stamped bool
	// The heldChange flag is set if a controller has changed the configuration since the latest write number ([stamp])
	// was assigned. A controller's change gets no stamp, so a merge might discard it. An administrator might then
	// request the same change. That write leaves the document as it is, but it still needs a stamp, so that a merge
	// keeps the change.
	heldChange bool
}

// setQuorumState replaces the quorum state. The unacknowledged writes must then be numbered again (see [stamp]),
// because a write may be acknowledged only under the quorum state in which it was numbered.
func (c *Core) setQuorumState(next quorumState) {
	c.auth, c.promiseAt = next, 0
	c.requireNewStamps()
}

// resetQuorumState forgets the quorum state when a new group forms. The state remains
// unknown until a member reports its view of the ring.
func (c *Core) resetQuorumState() {
	c.leaveTerm()
	if !c.watchesRing {
		c.auth.standing = standingNone
	}
	c.reportRing()
}

// leaveTerm stops the replica from acknowledging configuration writes and from giving them write numbers (see [stamp]).
// It is called when this replica might have missed writes. The effect lasts until the next group forms. A new group
// always forms after a member has missed writes.
//
// If the replica kept numbering writes, its document could look newer than the documents of
// the members that have left. A merge could then drop a write that those members have
// acknowledged.
func (c *Core) leaveTerm() {
	c.reports = nil
	c.setQuorumState(quorumState{})
}

// isMajority reports whether the present nodes are certain to have every write that a majority
// acknowledged. Two conditions must hold:
//
//   - The present nodes are a majority of the configured nodes.
//   - They include a majority of the nodes that were configured in the latest major term
//     (record.Voters), and a majority of record.NextVoters. A node that has lost its disk
//     is ignored here.
//
// The second condition can be waived if all configured nodes are present.
func (c *Core) isMajority(present, nodes []messaging.NodeID) bool {
	n := countIn(present, nodes)
	if 2*n <= len(nodes) {
		return false
	}
	voters := c.record.Voters
	witnesses := slices.DeleteFunc(slices.Clone(present), func(id messaging.NodeID) bool {
		return !slices.Contains(c.presentVoters, id)
	})
	hasMostOf := func(list []messaging.NodeID) bool { return len(list) == 0 || 2*countAmong(witnesses, list) > len(list) }
	if hasMostOf(voters) && hasMostOf(c.record.NextVoters) {
		return true
	}
	// The present nodes are not a majority of the previous voters (the nodes that were
	// configured in the latest major term). Too many of those voters have lost their disks or
	// were removed from the node list, and a removed voter might still have a newer document.
	// The group can still count as a majority, but only if all configured nodes are present
	// and one of the following also holds:
	//
	//   - All previous voters are present.
	//   - The document has been written in a minor term since the latest major term.
	written := c.record.Written.Term
	writtenSince := written.Minor > 0 && written.Major == c.record.Term.Major
	return n == len(nodes) && (countAmong(present, voters) == len(voters) || writtenSince)
}

// proposeTerm stores a proposed [term] on disk. The group assigns writes to the term only
// after enough members have stored it. Without that wait, a later group might not know of the
// term, and could use the same term number for a different document.
func (c *Core) proposeTerm(t term, seed string) {
	if c.record.ID == "" {
		c.record.ID = inheritedPrefix + shortHash(seed, c.tag)
	}
	c.record.Promised, c.record.PromisedIn, c.unstoredPromise = t, c.group, promise{}
	if c.auth.standing == standingMajority {
		c.proposeVoters()
		if c.record.Series == "" && c.record.lastMajor() == 0 {
			c.record.Series = shortHash(c.group, c.members)
		}
	}
	c.auth.term, c.auth.promises = t, map[messaging.MemberID]bool{}
	c.persist()
	c.promiseAt = c.persisted
}

// proposeVoters saves the configured node list in record.NextVoters if the list is new or has changed. The list goes to
// disk together with this node's promise (its acceptance of a proposed major [term]). This node might crash before it
// learns whether the term was established. After the restart, the saved list shows that the cluster might have switched
// to the new list. The node then no longer accepts a majority of the old list as sufficient.
//
// proposeVoters also makes the current members of the group voters immediately. This matters if the proposal fails. To
// try again, the group needs a majority of voters in the new node list, and it might not have one without the new
// voters. Making the members voters is safe, because each member stores the group's document together with its promise.
func (c *Core) proposeVoters() {
	c.record.NextVoters = nil
	if !sameCluster(c.record.Voters, c.auth.nodes) {
		c.record.NextVoters, c.record.Voter = c.auth.nodes, true
		c.presentVoters = nodesOf(c.members)
	}
}

// answerProposal tells the group whether this member has stored the proposed term. After a failure, the
// member answers again when its disk has recovered.
func (c *Core) answerProposal(ev *Stored) {
	if c.promiseAt == 0 || ev.Index < c.promiseAt || c.mode != ModeReady {
		return
	}
	if ev.Err == nil {
		c.promiseAt = 0
	}
	c.send(message{Kind: kindPromise, Tag: c.tag, Term: new(c.auth.term), Failed: ev.Err != nil})
}

// onPromise handles a member's answer to a proposed [term]. The term takes
// effect once enough members have stored it.
func (c *Core) onPromise(from messaging.MemberID, m message) {
	a := &c.auth
	if a.promises == nil || a.established || *m.Term != a.term {
		return
	}
	a.promises[from] = !m.Failed
	var stored []messaging.NodeID
	for _, member := range c.members {
		if a.promises[member] {
			stored = append(stored, member.Node)
		}
	}
	wanted, least := c.disksNeeded()
	enough := len(stored) >= wanted && (a.standing == standingQuorum || c.isMajority(stored, a.nodes))
	othersHaveFailed := len(a.promises) == len(c.members) && len(stored) >= least
	if (enough || othersHaveFailed) && c.informsFormerVoters(stored) {
		c.establishTerm()
	}
	c.answerCompletedWrites()
}

// informsFormerVoters reports whether enough of the previous voters have stored a proposed
// [term] that changes the node list. The previous voters are the nodes that were configured in
// the latest major term.
//
// Some previous voters might remain in the cluster but not have stored the new list. The result is false if those nodes
// are a majority of the previous voters. Those nodes could later establish a major term on their own, and that term
// would lack the writes of the proposed term.
func (c *Core) informsFormerVoters(stored []messaging.NodeID) bool {
	voters, next := c.record.Voters, c.record.NextVoters
	if c.auth.standing != standingMajority || len(next) == 0 || len(stored) == len(c.members) {
		return true
	}
	uninformed := 0
	for _, id := range voters {
		mayRemain := id == unnamedNode || slices.Contains(next, id) || slices.Contains(next, unnamedNode)
		if mayRemain && !slices.Contains(stored, id) {
			uninformed++
		}
	}
	return 2*uninformed <= len(voters)
}

func (c *Core) establishTerm() {
	c.auth.established, c.promiseAt, c.lostQuorum = true, 0, false
	c.fresh.upToDate, c.sectionHadTerm = true, true
	c.record.Before, c.record.Term = c.record.lastMajor(), c.auth.term
	if c.auth.standing == standingMajority {
		c.record.Voters, c.record.NextVoters, c.record.Voter = c.auth.nodes, nil, true
		c.presentVoters = nodesOf(c.members)
	} else {
		c.auth.minor = c.auth.term
		if sameCluster(c.record.Voters, c.auth.nodes) && 2*countIn(nodesOf(c.members), c.auth.nodes) > len(c.auth.nodes) {
			c.record.Wide, c.record.WideGroup = c.auth.term, c.group
		}
	}
	c.persist()
	c.notice(0, "term established", "term", c.auth.term.String(), "members", len(c.members), "nodes", len(c.auth.nodes))
}

// disksNeeded returns how many members must store a write or a [term] on disk. The first result is the number that
// is normally required. The second result is a lower number, which is accepted if all remaining members have disk
// failures. If the group has a majority, both numbers guarantee that any later majority includes a member that has
// stored the write or term.
func (c *Core) disksNeeded() (wanted, least int) {
	if c.auth.standing < standingQuorum {
		return len(c.members)/2 + 1, 1
	}
	n := len(c.auth.nodes)
	return min(len(c.members), n/2+1), min(len(c.members), (n+1)/2)
}

// writesInTerm reports whether a member's writes belong to an established [term].
func (c *Core) writesInTerm(origin messaging.MemberID) bool {
	return c.auth.established && c.standingOf(origin) > standingWeak
}

// stampWrite records a configuration write from a member. If the write belongs to a [term], the method also gives
// the write a number (a [stamp]). In a major term, every write gets a stamp, even if the sender has reported a
// loss of quorum. [Core.stampUnchanged] relies on that rule.
func (c *Core) stampWrite(origin messaging.MemberID) {
	c.record.countChange(c.group)
	c.auth.stamped = c.writesInTerm(origin) || c.auth.established && c.auth.standing == standingMajority
	c.auth.heldChange = c.auth.heldChange && !c.auth.stamped
	if !c.auth.stamped {
		return
	}
	c.noteAssurance()
	if written := &c.record.Written; written.Term == c.auth.term {
		written.Index++
	} else {
		*written = stamp{Term: c.auth.term, Index: 1}
	}
}

// noteHeldChange records that a controller has changed the configuration without a [stamp].
func (c *Core) noteHeldChange() {
	c.auth.stamped, c.auth.heldChange = false, true
}

// stampWeak increments the document's count of weak writes. A weak write is one that was made
// with quorum but outside any [term] (see stamp.Weak).
//
// A higher count can make the document win a merge against the documents of absent replicas. If the document were
// outdated, that merge would lose acknowledged writes. The method must therefore be called only if the write's sender
// has all acknowledged writes. [Core.onConfirm] checks that condition.
func (c *Core) stampWeak(isChange bool) {
	c.noteAssurance()
	written, latest := &c.record.Written, term{}
	switch {
	case len(c.auth.nodes) <= 2:
		// The cluster has at most two nodes. Advance the document's [stamp] to the last proposed major term. This node
		// might have missed some of the peer's writes in that term, and those writes must not make the peer win a
		// merge. Discarding those writes is safe. A majority consists of both nodes, so a majority cannot have
		// acknowledged a write that this node missed.
		latest.Major = c.record.Promised.Major
	case isChange:
		// Advance the stamp to the latest major term, so that an unacknowledged write of an earlier term cannot win.
		latest.Major = c.record.lastMajor()
	default:
		// This write changed nothing, so do not advance the term in the document's [stamp]. With a later term, this
		// document would win a merge against an absent node. That node might have made real changes outside any term
		// (see stamp.Weak), and the merge would discard them.
		c.record.Repeated = term{Major: c.record.lastMajor()}
	}
	if written.Term.compare(latest) < 0 {
		*written = stamp{Term: latest}
	}
	written.Weak++
	c.auth.stamped = true
}

// stampUnchanged handles a configuration write that changed nothing, and reports whether the
// replication record must be stored. The write might be a no-op only because the same change
// was made earlier, either without quorum or by a controller. The client is about to be told
// that its change has succeeded, so the method must ensure that no later merge discards that
// change:
//
//   - In a minor [term], it gives the write a number (a [stamp]).
//   - In a major term, a merge prefers this document anyway. The method normally just saves the term in
//     record.Repeated.
//   - If a controller has changed the configuration during the major term, it does give the
//     write a stamp. Other documents from the same term might lack the controller's change.
func (c *Core) stampUnchanged(origin messaging.MemberID) bool {
	isMajor := c.auth.established && c.auth.standing == standingMajority
	if isMajor && !c.auth.heldChange && c.record.lastWriteTerm() != c.auth.term {
		c.record.Repeated = c.auth.term
		return true
	}
	needed := isMajor && c.auth.heldChange || !c.auth.stamped && c.auth.established && c.standingOf(origin) == standingQuorum
	if needed {
		c.stampWrite(origin)
	}
	return needed
}

// claimsQuorum returns the Quorate flag that this member sends during a synchronization. It is stricter than
// have-quorum, because a replica can lack acknowledged writes even though have-quorum is true.
func (c *Core) claimsQuorum(sameGroup bool) bool {
	if c.lineage == "" || c.minority || c.root.SelectAttrValue("have-quorum", "0") != "1" {
		return false
	}
	if sameGroup {
		// All members claim quorum in this case, so the flag favors none of them.
		return true
	}
	if c.auth.established && isConfigured(c.root) {
		return true // the ring has confirmed the quorum, and writes have been acknowledged with it
	}
	if c.fresh.hadAllWrites && c.record.Written.withoutMajority() && isConfigured(c.root) {
		// Claim quorum although no term is established. This replica might have acknowledged a write that the joining
		// members lack. A group can be without a term when a joining node has just booted. Such a node enters the ring
		// before its replica joins the group, and the group has no established term during that interval.
		return true
	}
	// Claim quorum if the group was a majority at its last synchronization. Members might have left after that,
	// but the remaining members still have all of the group's writes. An example is the surviving node of a
	// two-node cluster.
	return isConfigured(c.root) && (!c.watchesRing || c.ring != nil && 2*c.syncedSize > len(c.ring.Nodes))
}
