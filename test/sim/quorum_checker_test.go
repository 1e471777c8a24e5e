// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"slices"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/quorum"
)

// quorumChecker observes the quorum decisions of all nodes. It compares those decisions with the
// guarantees of the configured quorum options.
type quorumChecker struct {
	c *cluster
	o *options
	// The map "outcomes" holds, for each ring, the result of every count of the votes, in chronological order. The
	// nodes first count the votes when the ring has synchronized, and count again whenever the votes change.
	outcomes map[messaging.RingID][]outcome
	// quorate holds the rings that some node considered quorate.
	quorate map[messaging.RingID][]messaging.NodeID
	order   []messaging.RingID // the keys of the quorate map, in the order in which they were added
	// votesChanged is true once an administrator has requested a vote change.
	votesChanged bool
}

type outcome struct {
	quorate  bool
	expected uint32
}

// syncPayload holds the content of a node's sync message, plus extra information for the
// checker.
type syncPayload struct {
	Info quorum.Info
	Ever messaging.RingID // the last quorate ring since the node started
}

func newQuorumChecker(c *cluster, o *options) *quorumChecker {
	return &quorumChecker{c: c, o: o, outcomes: map[messaging.RingID][]outcome{}, quorate: map[messaging.RingID][]messaging.NodeID{}}
}

func areDisjoint(a, b []messaging.NodeID) bool {
	return !slices.ContainsFunc(a, func(n messaging.NodeID) bool { return slices.Contains(b, n) })
}

// checkFirstCount checks a node's first vote count on a ring.
func (k *quorumChecker) checkFirstCount(b *voteState, words map[messaging.NodeID]syncPayload) {
	k.checkCountsAgree(b)
	r, check, o := b.core.Result(), k.c.check, k.o
	all := k.hasAllVotes(b.members)
	last, known := messaging.RingID{}, true
	for _, id := range b.members {
		ever := words[id].Ever
		known = known && ever.Seq > 0
		if ever.Seq > last.Seq {
			last = ever
		}
	}
	if o.cfg.WaitForAll && r.Quorate && !k.votesChanged {
		check.expect("wait for all", all || last.Seq > 0,
			"node %d: ring %v of %v is quorate although none of its members was quorate before", b.n.id, b.ring, b.members)
	}
	if o.cfg.TwoNode && len(b.members) == 1 && known {
		check.expect("two_node", r.Quorate, "node %d lost quorum when it was left alone on ring %v", b.n.id, b.ring)
	}
	if o.cfg.AutoTieBreaker && !o.cfg.LastManStanding && 2*len(b.members) == len(k.c.nodes) {
		k.checkTie(b, words)
	}
	if o.cfg.Tracking && !o.cfg.AllowDownscale && !k.votesChanged {
		check.expect("expected_votes_tracking", r.ExpectedVotes >= b.tracked, "node %d expects %d votes, %d were tracked", b.n.id, r.ExpectedVotes, b.tracked)
	}
}

// hasAllVotes reports whether the given members have all the votes that wait_for_all
// requires.
func (k *quorumChecker) hasAllVotes(members []messaging.NodeID) bool {
	votes := k.o.cfg.Device.Votes
	for _, id := range members {
		votes += k.o.configFor(id).Votes
	}
	return votes >= k.o.cfg.ExpectedVotes
}

// checkDeviceWait checks that a ring waits for the quorum device only if quorum depends on the
// device's vote.
func (k *quorumChecker) checkDeviceWait(b *voteState, members []messaging.NodeID) {
	need := (k.o.cfg.ExpectedVotes + 2) / 2
	votes := uint32(len(members))
	k.c.check.expect("only a decisive device is waited for", votes < need && (k.o.cfg.Device.MasterWins || votes+k.o.cfg.Device.Votes >= need),
		"node %d waits for the device on a ring of %v, %d votes are expected", b.n.id, members, k.o.cfg.ExpectedVotes)
}

// checkCountsAgree checks that all nodes of a ring agree on quorum and on the expected votes. It compares two nodes
// only when both have applied the same number of vote changes.
func (k *quorumChecker) checkCountsAgree(b *voteState) {
	r := b.core.Result()
	b.n.highest = max(b.n.highest, r.ExpectedVotes)
	if !k.o.cfg.LastManStanding && !k.votesChanged {
		k.c.check.expect("expected votes are kept", r.ExpectedVotes >= k.o.cfg.ExpectedVotes,
			"node %d expects %d votes on ring %v, %d are configured", b.n.id, r.ExpectedVotes, b.ring, k.o.cfg.ExpectedVotes)
	}
	if b.moving || k.o.cfg.Device.Name != "" {
		// Skip the comparison, because the nodes can disagree for a while. They leave the ring at different times, and
		// they also get the quorum device's vote at different times.
		return
	}
	now := outcome{r.Quorate, r.ExpectedVotes}
	list := k.outcomes[b.ring]
	if b.ops < len(list) {
		k.c.check.expect("members agree on quorum", list[b.ops] == now,
			"ring %v after %d operations: node %d says %v, another said %v", b.ring, b.ops, b.n.id, now, list[b.ops])
		return
	}
	k.outcomes[b.ring] = append(list, now)
}

// checkTie checks the quorum decision of a ring that has exactly half of the nodes. Such a ring must be quorate if and
// only if it contains the node that is currently the tie breaker. While the tie breaker role is moving to another node,
// the ring is quorate only if it contains both the old and the new tie breaker.
//
// There are two exceptions to this rule. First, the ring must not be quorate if a member has restarted and might
// have forgotten which node is the tie breaker. Second, the ring is allowed to be inquorate while wait_for_all
// applies.
func (k *quorumChecker) checkTie(b *voteState, words map[messaging.NodeID]syncPayload) {
	m, informed, waits := b.core.Info().Memory, true, false
	for _, id := range b.members {
		in := words[id].Info
		informed, waits = informed && in.Memory.Informed, waits || in.Flags&quorum.FlagWaitForAll != 0
	}
	wins := informed && slices.Contains(b.members, m.Rule.Tie) && (m.Next.Expected == 0 || slices.Contains(b.members, m.Next.Tie))
	quorate := b.core.Result().Quorate
	k.c.check.expect("auto_tie_breaker", quorate == wins || waits && !quorate,
		"node %d: quorate=%v on ring %v of %v with %+v", b.n.id, quorate, b.ring, b.members, m)
}

// checkDownscale checks the allow_downscale option when members leave a ring cleanly. The node must plan to lower the
// expected votes if and only if two conditions held before the members left. The ring must have been quorate, and its
// expected votes must have exceeded the configured value.
func (k *quorumChecker) checkDownscale(b *voteState, clean []messaging.NodeID, before quorum.Result) {
	isMember := func(id messaging.NodeID) bool { return slices.Contains(b.members, id) }
	if !k.o.cfg.AllowDownscale || !slices.ContainsFunc(clean, isMember) || k.votesChanged {
		return
	}
	want := uint32(0)
	if before.Quorate && before.ExpectedVotes > k.o.cfg.ExpectedVotes {
		// In the simulation, the expected votes exceed the configured value by at most one node's votes. They therefore
		// drop straight to the configured value.
		want = k.o.cfg.ExpectedVotes
	}
	got := b.core.Info().Memory.Target
	k.c.check.expect("allow_downscale", got == want, "node %d wants %d expected votes after %v left, has %d: want %d",
		b.n.id, got, clean, before.ExpectedVotes, want)
}

// checkRuleInEffect checks a quorate node that has been in the same ring for a long time. By then,
// the tie breaker and the expected votes must have been updated for that ring's members.
func (k *quorumChecker) checkRuleInEffect(b *voteState) {
	r, m := b.core.Result(), b.core.Info().Memory
	if !r.Quorate || k.votesChanged {
		return
	}
	if k.o.cfg.AutoTieBreaker {
		k.c.check.expect("auto_tie_breaker", m.Rule.Tie == k.o.tieBreakerOf(b.members), "node %d has %+v on ring %v of %v", b.n.id, m, b.ring, b.members)
	}
	if k.o.cfg.LastManStanding && b.windowRing == b.ring {
		k.c.check.expect("last_man_standing", int(r.ExpectedVotes) == len(r.Nodes),
			"node %d expects %d votes on ring %v of %v after the window", b.n.id, r.ExpectedVotes, b.ring, b.members)
	}
}

// checkQuorumKept checks that a request has not made the node lose quorum. It is called after the node has
// accepted a vote change from an administrator, and after the node has handled the confirmation of a new quorum
// rule.
func (k *quorumChecker) checkQuorumKept(b *voteState, before bool, format string, args ...any) {
	k.c.check.expect("requests keep quorum", !before || b.core.Result().Quorate || b.moving,
		"node %d ring %v: "+format, append([]any{b.n.id, b.ring}, args...)...)
}

// checkQuorateViews checks that two quorate nodes never have disjoint memberships. If the run uses
// a quorum lease, the check is stricter: this node's membership must contain every quorate node.
// The simulation calls this method whenever a node may have become quorate.
func (k *quorumChecker) checkQuorateViews(b *voteState) {
	if b.core.Result().Quorate {
		b.ever = b.ring
	}
	k.checkSingleDeviceVote(b)
	if now := b.isQuorate() && b.ring.Seq > 0; now != b.wasQuorate || now && b.ring != b.quorateRing {
		b.wasQuorate, b.quorateRing = now, b.ring
	} else {
		return
	}
	if !b.wasQuorate {
		return
	}
	if _, known := k.quorate[b.ring]; !known {
		k.checkNewQuorateRing(b)
		k.quorate[b.ring] = b.members
		k.order = append(k.order, b.ring)
	}
	if k.o.mayBreak {
		return
	}
	for _, n := range k.c.nodes {
		if n == b.n || !n.host.Up() || n.groups == nil || !n.groups.votes.isQuorate() {
			continue
		}
		v := n.groups.votes
		if k.o.lease > 0 {
			// The other node might already be on a newer ring that this node has not installed yet. That is
			// allowed if the newer ring includes this node.
			invited := v.ring.Seq > b.ring.Seq && slices.Contains(v.members, b.n.id)
			k.c.check.expect("lease", v.ring == b.ring || invited || slices.Contains(b.members, n.id),
				"node %d is quorate on ring %v of %v while node %d is on ring %v of %v",
				b.n.id, b.ring, b.members, n.id, v.ring, v.members)
		}
		if !n.host.Paused() {
			k.c.check.expect("one quorate side", !areDisjoint(v.members, b.members) || k.isSuperseded(v),
				"node %d is quorate on ring %v of %v while node %d is on ring %v of %v",
				b.n.id, b.ring, b.members, n.id, v.ring, v.members)
		}
	}
}

// checkNewQuorateRing checks a ring when some node first considers that ring quorate.
func (k *quorumChecker) checkNewQuorateRing(b *voteState) {
	if k.o.cfg.WaitForAll && len(k.order) == 0 && !k.votesChanged && k.o.lease == 0 {
		k.c.check.expect("wait for all", k.hasAllVotes(b.members), "ring %v of %v is the first quorate one", b.ring, b.members)
	}
	if !k.o.static {
		return
	}
	for _, ring := range k.order {
		k.c.check.expect("one quorate side", !areDisjoint(k.quorate[ring], b.members), "rings %v of %v and %v of %v", ring, k.quorate[ring], b.ring, b.members)
	}
}

// isSuperseded reports whether a node's membership view is out of date. A view is out of date once
// any of its members belongs to a later quorate ring.
func (k *quorumChecker) isSuperseded(v *voteState) bool {
	for _, ring := range k.order {
		if ring.Seq > v.ring.Seq && !areDisjoint(k.quorate[ring], v.members) {
			return true
		}
	}
	return false
}

// checkSingleDeviceVote checks that only one ring has the quorum device's vote.
func (k *quorumChecker) checkSingleDeviceVote(b *voteState) {
	if k.o.cfg.Device.Name == "" || !b.core.Result().DeviceCast || b.device.denied {
		return
	}
	for _, n := range k.c.nodes {
		if n == b.n || !n.host.Up() || n.host.Paused() || n.resuming || n.groups == nil || b.n.resuming {
			continue
		}
		v := n.groups.votes
		k.c.check.expect("one side has the device's vote", !v.core.Result().DeviceCast || n.ring == b.n.ring,
			"node %d on ring %v has it and node %d on ring %v", b.n.id, b.n.ring, n.id, n.ring)
	}
}

// checkPartitions checks the steady state after a long partition, when each side has
// formed its own ring.
func (k *quorumChecker) checkPartitions(sides [][]*node) {
	quorate := 0
	for _, side := range sides {
		some := false
		for _, n := range side {
			some = some || n.groups.votes.isQuorate()
			k.checkRuleInEffect(n.groups.votes)
		}
		if some {
			quorate++
		}
	}
	if !k.o.mayBreak {
		k.c.check.expect("one quorate side in a long partition", quorate <= 1, "%d of %d sides are quorate: %s", quorate, len(sides), k.c.describe())
	}
	if k.o.algorithm != 0 && k.c.arbiter.isDecisive(sides) {
		k.c.check.expect("the device decides", quorate >= 1, "none of %d sides is quorate: %s", len(sides), k.c.describe())
	}
}

// checkAllQuorate checks that a ring of all nodes is quorate.
func (k *quorumChecker) checkAllQuorate() {
	if k.votesChanged {
		return
	}
	if k.o.algorithm != 0 {
		// Give the nodes time to reconnect to the arbitration server, and wait until the votes that the server
		// cast earlier have expired.
		k.c.w.Run(k.c.w.Now()+deviceConnect+deviceTimeout+deviceBeat, k.c.failed)
	}
	for _, n := range k.c.nodes {
		// Check the result of the vote count instead of the quorum lease, because a lease can lapse briefly when tokens
		// are lost.
		v := n.groups.votes
		k.c.check.expect("all together are quorate", v.core.Result().Quorate && !v.device.denied, "node %d: %+v", n.id, n.groups.votes.core.Result())
	}
}
