// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "github.com/quorate/quorate/messaging"

// Memory is what a node knows about the rules. It is lost when the node restarts.
type Memory struct {
	// Rule is the latest rule that is known to have taken effect. Next is a later proposal that
	// may have taken effect on other nodes.
	Rule, Next Rule
	// Informed is set once the node has seen a rule take effect. Until then, it may have
	// forgotten a rule that it confirmed before its last restart.
	Informed bool
	// Target is the value to which the expected votes are being lowered, or 0.
	Target uint32
	// Full is the number of votes of the whole cluster.
	Full uint32
}

// isInformed reports whether a node knows every rule that it has confirmed, or a later one.
func (in Info) isInformed() bool {
	if in.Memory == nil {
		return in.Epoch > 0
	}
	return in.Memory.Informed
}

// adoptLatestView finds the most recent quorate view among all members. From that view it
// copies the expected votes, and whether wait_for_all has been satisfied. All members reach the
// same result.
//
// Older views are not trusted, because a node that was paused still considers itself
// quorate after the others have moved on.
func (c *Core) adoptLatestView(latest Info) {
	waits, expected := true, latest.Expected
	c.target = 0
	for _, id := range c.members {
		in := c.nodes[id].info
		if latest.Epoch == 0 || c.cfg.Tracking && !c.cfg.AllowDownscale {
			expected = max(expected, in.Expected)
		}
		if in.Epoch != latest.Epoch {
			continue
		}
		waits = waits && in.Flags&FlagWaitForAll != 0
		if m := in.Memory; m != nil && m.Target > 0 && (c.target == 0 || m.Target < c.target) {
			c.target = m.Target
		}
	}
	if votes, _ := c.nodeVotes(); c.target > 0 {
		c.target = max(c.target, votes)
	}
	if c.target >= expected {
		c.target = 0
	}
	c.wfa = c.cfg.WaitForAll && waits
	c.setAllExpected(expected)
}

// latestQuorateInfo returns the Info of the member that was quorate most recently. If
// several members qualify, it prefers a member that is still quorate, and then the member
// with the highest expected votes.
func (c *Core) latestQuorateInfo() (out Info) {
	for _, id := range c.members {
		in := c.nodes[id].info
		now, best := in.Flags&FlagQuorate, out.Flags&FlagQuorate
		switch {
		case in.Epoch < out.Epoch || in.Epoch == 0:
		case in.Epoch > out.Epoch || now > best || now == best && in.Expected > out.Expected:
			out = in
		}
	}
	return out
}

// adoptLatestRules copies the most recent rule and the most recent proposal that any member
// knows. The argument is the result of latestQuorateInfo.
func (c *Core) adoptLatestRules(latest Info) {
	c.round = round{}
	if !c.usesRules() {
		c.rule, c.next = Rule{}, Rule{}
		return
	}
	onlyOlderReleases := latest.Epoch > 0
	for _, id := range c.members {
		in := c.nodes[id].info
		if m := in.Memory; m != nil {
			c.rule, c.next = newerRule(c.rule, m.Rule), newerRule(c.next, m.Next)
			c.round.uninformed = c.round.uninformed || !m.Informed
			onlyOlderReleases = onlyOlderReleases && in.Epoch < latest.Epoch
		}
	}
	if onlyOlderReleases && (c.needsRule() || latest.Base > 0) {
		c.rule = newerRule(c.rule, c.ruleOfOlderRelease(latest))
	}
	if c.next.ID.compare(c.rule.ID) <= 0 {
		c.next = Rule{}
	}
}

// ruleOfOlderRelease returns the rule that a node of an older release applies.
func (c *Core) ruleOfOlderRelease(in Info) Rule {
	r := Rule{ID: RuleID{Ring: in.Epoch}, Expected: in.Expected, Tie: in.Tie}
	if in.Base == 0 {
		return r
	}
	r.Voters = map[messaging.NodeID]uint32{}
	for _, id := range c.members {
		if member := c.nodes[id].info; member.Epoch >= in.Base {
			r.Voters[id] = member.Votes
		}
	}
	return r
}
