// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A round tracks the replacement of the quorum [Rule] within one membership.
//
// A single message cannot replace the quorum rule, because the ring can break after the message has reached only some
// members. Instead, one member of a quorate partition proposes the new rule. Every member records the proposal and
// confirms it. A node puts the new rule into effect once it has seen all confirmations.
//
// Nodes that missed a rule change cannot form a second quorate partition under the old rule. The partition that
// changed the rule had quorum under the old rule, and any two quorate partitions under one rule share a node. The
// second partition would therefore contain a node that has recorded the new rule. That node would announce the new
// rule, so the second partition would need enough votes under the new rule too.
type round struct {
	step        uint32             // how many proposals this node has made
	proposing   bool               // this node's last proposal has not taken effect yet
	unconfirmed []messaging.NodeID // members that have yet to confirm the proposed rule
	uninformed  bool               // some member may have forgotten a rule in a restart (see Memory.Informed)
}

// The participants method returns the members that must confirm a proposed quorum rule. It omits members whose
// announcement is missing.
func (c *Core) participants() []messaging.NodeID {
	return slices.DeleteFunc(slices.Clone(c.members), func(id messaging.NodeID) bool { return c.nodes[id].info.Memory == nil })
}

// proposeIfNeeded appends a [Propose] action if the quorum rule is outdated. Only one node of a
// quorate partition proposes rules: the participant with the lowest node ID.
func (c *Core) proposeIfNeeded(out []Action) []Action {
	if !c.quorate || c.round.proposing || !c.usesRules() || !c.needsRule() && !c.rule.exists() && !c.next.exists() {
		return out
	}
	if p := c.participants(); len(p) == 0 || p[0] != c.cfg.Self {
		return out
	}
	// If a ring change interrupted an earlier proposal, first propose the interrupted rule again, as in Paxos. Absent
	// nodes might already be using the interrupted rule, so the members must not forget it. Each node stores only one
	// proposal, so proposing a different rule now would erase the interrupted rule.
	r := c.next
	if !r.exists() {
		r = c.wantedRule()
		if r.hasSameTerms(c.rule) && !c.round.uninformed {
			return out
		}
	}
	c.round.step++
	c.round.proposing = true
	r.ID = RuleID{Ring: c.ring, Step: c.round.step}
	return append(out, &Propose{r})
}

// wantedRule returns the quorum rule that should be in effect, based on the current members and
// expected votes.
func (c *Core) wantedRule() Rule {
	present, _ := c.nodeVotes()
	r := Rule{Expected: c.nodes[c.cfg.Self].info.Expected}
	if c.target > 0 && c.rule.exists() {
		r.Expected = min(r.Expected, max(c.target, present))
	}
	if c.cfg.AutoTieBreaker {
		r.Tie = c.tieBreaker()
	}
	r.Voters = c.wantedVoters(r.Expected)
	return r
}

// wantedVoters returns the Voters map for a new quorum rule: the nodes whose votes count, and how many votes each has.
// The map always covers the current members. Absent nodes are included only if the votes in the map then add up to at
// most the expected votes.
func (c *Core) wantedVoters(expected uint32) map[messaging.NodeID]uint32 {
	present, _ := c.nodeVotes()
	listed, previous := c.withMemberVotes(c.cfg.NodeVotes), c.withMemberVotes(c.rule.Voters)
	switch {
	case len(c.cfg.NodeVotes) > 0 && sumOf(listed) <= uint64(expected):
		return listed
	case expected < c.rule.Expected || present >= expected:
		// When the expected votes are lowered, the absent nodes must lose their votes. Suppose that nodes 1, 2 and
		// 3 lower the expected votes from four to three while node 4 is absent, and that the cluster then splits
		// into {1, 2} and {3, 4}. If node 4's vote counted, each half would have two of three votes and would be
		// quorate.
		return c.withMemberVotes(nil)
	case len(c.rule.Voters) == 0:
		return nil
	case len(c.cfg.NodeVotes) == 0 && expected > c.rule.Expected && expected >= c.highestFullVotes():
		// The cluster has grown. Without a nodelist, the IDs of the new nodes are unknown, so let any node vote.
		return nil
	case sumOf(previous) <= uint64(expected):
		return previous
	}
	return c.withMemberVotes(nil)
}

// withMemberVotes returns a copy of the voters map, with each member's entry added or updated to
// its current votes.
func (c *Core) withMemberVotes(voters map[messaging.NodeID]uint32) map[messaging.NodeID]uint32 {
	out := map[messaging.NodeID]uint32{}
	maps.Copy(out, voters)
	for _, id := range c.members {
		out[id] = c.nodes[id].info.Votes
	}
	return out
}

func sumOf(voters map[messaging.NodeID]uint32) (sum uint64) {
	for _, votes := range voters {
		sum += uint64(votes)
	}
	return sum
}

// The Proposed method records a rule that a member has multicast in a [Propose] action. All members
// must call it at the same point in the message order.
func (c *Core) Proposed(from messaging.NodeID, r Rule) []Action {
	isCurrent := r.ID.Ring == c.ring && r.ID.compare(c.rule.ID) > 0 && slices.Contains(c.members, from)
	if !isCurrent || !r.exists() || len(c.round.unconfirmed) > 0 {
		return nil
	}
	c.next, c.round.unconfirmed = r, c.participants()
	return []Action{&Confirm{r.ID}}
}

// The Confirmed method records a member's confirmation (see [Confirm]). The proposed rule takes
// effect with the last confirmation. All members must call the method at the same point in the
// message order.
func (c *Core) Confirmed(from messaging.NodeID, id RuleID) []Action {
	i := slices.Index(c.round.unconfirmed, from)
	if id != c.next.ID || i < 0 {
		return nil
	}
	c.round.unconfirmed = slices.Delete(c.round.unconfirmed, i, i+1)
	if len(c.round.unconfirmed) > 0 {
		return nil
	}
	c.rule, c.next, c.informed = c.next, Rule{}, true
	c.round = round{step: c.round.step}
	if c.target > 0 {
		c.setAllExpected(min(c.nodes[c.cfg.Self].info.Expected, max(c.rule.Expected, c.target)))
		if c.rule.Expected <= c.target {
			c.target = 0
		}
	}
	return c.recalculate(nil)
}

// The Left method implements allow_downscale for nodes that have shut down cleanly. If this partition is quorate,
// the method arranges to subtract the votes of those nodes from the expected votes. The subtraction happens later,
// once the remaining nodes have formed a ring that is quorate under the old expected votes.
func (c *Core) Left(ids []messaging.NodeID) []Action {
	if !c.cfg.AllowDownscale || !c.quorate {
		return nil
	}
	expected := c.nodes[c.cfg.Self].info.Expected
	want := expected
	if c.target > 0 {
		want = c.target
	}
	for _, id := range ids {
		if n := c.nodes[id]; n != nil && n.member {
			want -= min(want, n.info.Votes)
		}
	}
	if want = max(want, c.barrier); want < expected {
		c.target = want
	}
	return nil
}

// WindowExpired ends the last_man_standing window. It starts the process that lowers the expected votes to the
// total votes of the current members. All members must call WindowExpired at the same point in the message order.
func (c *Core) WindowExpired() []Action {
	c.window = false
	if !c.quorate || !c.cfg.LastManStanding {
		return nil
	}
	if votes, _ := c.nodeVotes(); votes < c.nodes[c.cfg.Self].info.Expected {
		c.target = votes
	}
	return c.proposeIfNeeded(nil)
}
