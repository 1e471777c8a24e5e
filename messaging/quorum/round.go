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
// A single message cannot replace the rule, because the ring can break after the message has
// reached only some members. Instead, one member of a quorate partition proposes the new rule.
// Every member records the proposal and confirms it. A node puts the new rule into effect once it
// has seen all confirmations. From then on, any partition that satisfies the old rule contains a
// node that knows the new rule. That partition must therefore satisfy the new rule too.
type round struct {
	step        uint32             // number of this node's proposals
	proposing   bool               // this node's last proposal has not taken effect yet
	unconfirmed []messaging.NodeID // members that have not confirmed the delivered proposal
	uninformed  bool               // a member has seen no rule take effect since it started
}

// participants lists the members that confirm proposed rules. Members that run an older release do
// not confirm rules, so they are left out.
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
	// Finish an interrupted proposal before making a new one, as in Paxos. The interrupted proposal
	// may be in effect on absent nodes, and each node remembers only one proposal.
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

// wantedVoters returns the voters of a rule with the given expected votes. It includes as many
// absent nodes as those votes allow.
func (c *Core) wantedVoters(expected uint32) map[messaging.NodeID]uint32 {
	present, _ := c.nodeVotes()
	listed, previous := c.withMemberVotes(c.cfg.NodeVotes), c.withMemberVotes(c.rule.Voters)
	switch {
	case len(c.cfg.NodeVotes) > 0 && sumOf(listed) <= uint64(expected):
		return listed
	case expected < c.rule.Expected || present >= expected:
		// When the expected votes are lowered, only the present nodes may vote. For example, nodes
		// 1, 2 and 3 of four lower the expected votes to three. If node 4 could still vote and node
		// 3 then joined it, each side would have two of three votes.
		return c.withMemberVotes(nil)
	case len(c.rule.Voters) == 0:
		return nil
	case len(c.cfg.NodeVotes) == 0 && expected > c.rule.Expected && expected >= c.highestFullVotes():
		return nil // the added nodes are unknown, but the expected votes cover all nodes
	case sumOf(previous) <= uint64(expected):
		return previous
	}
	return c.withMemberVotes(nil)
}

// withMemberVotes returns a copy of the given voters that also holds the members' current votes.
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

// Proposed records the rule of a [Propose] action that a member has multicast. It must be called
// in the total order.
func (c *Core) Proposed(from messaging.NodeID, r Rule) []Action {
	isCurrent := r.ID.Ring == c.ring && r.ID.compare(c.rule.ID) > 0 && slices.Contains(c.members, from)
	if !isCurrent || !r.exists() || len(c.round.unconfirmed) > 0 {
		return nil
	}
	c.next, c.round.unconfirmed = r, c.participants()
	return []Action{&Confirm{r.ID}}
}

// Confirmed records a [Confirm] action that a member has multicast. The last confirmation puts
// the proposed rule into effect. It must be called in the total order.
func (c *Core) Confirmed(from messaging.NodeID, id RuleID) []Action {
	i := slices.Index(c.round.unconfirmed, from)
	if id != c.next.ID || i < 0 {
		return nil
	}
	c.round.unconfirmed = slices.Delete(c.round.unconfirmed, i, i+1)
	if len(c.round.unconfirmed) > 0 {
		return nil
	}
	if c.next.Expected < c.rule.Expected {
		c.base = c.ring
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

// Left records that nodes have announced a clean departure. With allow_downscale, a quorate node
// then plans to subtract their votes from the expected votes. The subtraction happens only after
// the next membership has proved quorate under the old expected votes.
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

// WindowExpired ends the last_man_standing window. It starts lowering the expected votes to the sum
// of the current members' votes. WindowExpired must be called in the total order, so that all
// members do the same.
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
