// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A round is the progress of replacing the rule within one membership.
//
// The ring can break while a message has reached only some members, so a single message cannot
// replace the rule. Instead, one member of a quorate partition proposes the new rule. Every
// member records the proposal and confirms it, and it takes effect on a node when that node has
// seen all confirmations. Every later partition that satisfies the old rule therefore contains
// a node that knows the new one, and has to satisfy that too.
type round struct {
	step        uint32             // number of this node's proposals
	proposing   bool               // this node's last proposal has not taken effect yet
	unconfirmed []messaging.NodeID // members that have not confirmed the delivered proposal
	uninformed  bool               // a member has seen no rule take effect since it started
}

// participants lists the members that take part in rounds, which older releases do not.
func (c *Core) participants() []messaging.NodeID {
	return slices.DeleteFunc(slices.Clone(c.members), func(id messaging.NodeID) bool { return c.nodes[id].info.Memory == nil })
}

// proposeIfNeeded appends a proposal if the rule is outdated and this node is the lowest
// participant of a quorate partition.
func (c *Core) proposeIfNeeded(out []Action) []Action {
	if !c.quorate || c.round.proposing || !c.usesRules() || !c.needsRule() && !c.rule.exists() && !c.next.exists() {
		return out
	}
	if p := c.participants(); len(p) == 0 || p[0] != c.cfg.Self {
		return out
	}
	// An unfinished proposal may be in effect on absent nodes. It must be finished first, as in
	// Paxos, because each node remembers only one proposal.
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

// wantedRule returns the rule that suits the current members and expected votes.
func (c *Core) wantedRule() Rule {
	present, _ := c.nodeVotes()
	r := Rule{Expected: c.nodes[c.cfg.Self].info.Expected}
	if c.target > 0 && c.rule.exists() {
		r.Expected = min(r.Expected, max(c.target, present))
	}
	if c.cfg.AutoTieBreaker {
		r.Tie = c.tieBreaker()
	}
	members := map[messaging.NodeID]uint32{}
	for _, id := range c.members {
		members[id] = c.nodes[id].info.Votes
	}
	switch {
	case r.Expected < c.rule.Expected || present >= r.Expected:
		// Absent nodes must not count toward lowered votes. For example, nodes 1, 2 and 3 of four
		// lower the expected votes to three. If node 3 then joined node 4, each side would have
		// two of three votes.
		r.Voters = members
	case len(c.rule.Voters) > 0:
		r.Voters = maps.Clone(c.rule.Voters)
		maps.Copy(r.Voters, members)
		if sumOf(r.Voters) > uint64(r.Expected) {
			r.Voters = members
		}
	}
	return r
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

// Left records that nodes announced their departure. With allow_downscale, a quorate node then
// wants the expected votes lowered by their votes. That happens once the next membership has
// turned out to be quorate without the lowering.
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

// WindowExpired ends the last_man_standing window and starts to lower the expected votes to
// those of the members. It must be called in the total order, so that all members do the same.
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
