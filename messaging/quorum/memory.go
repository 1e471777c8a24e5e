// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import "github.com/quorate/quorate/messaging"

// Memory holds a node's knowledge of the quorum rules (see [Rule]). The knowledge is lost when the
// node restarts.
type Memory struct {
	// The Rule field is the latest quorum rule that this node knows to be in effect. The Next field is the proposed
	// replacement for that rule. The replacement might already be in effect on other nodes.
	Rule, Next Rule
	// The Informed flag is true if the node's knowledge of the quorum rules can be trusted. The flag is false
	// after a restart, because the node has forgotten any rule that it confirmed earlier. The flag becomes true
	// once the node has confirmed a new rule and has seen that rule take effect.
	Informed bool
	// Target is the value to which the expected votes are being lowered, or 0 if they are not being
	// lowered.
	Target uint32
	// The Full field is the total number of votes in the cluster, including those of absent nodes.
	Full uint32
	// The Mixed flag indicates a rolling upgrade. It is true if this node's last quorate ring included a node with
	// an older Quorate release that does not support quorum rules (see [Rule]).
	Mixed bool
	// PeersMayShrink is true if the sender suspects that other nodes use last_man_standing or
	// allow_downscale; see [Core.PeersMayShrink].
	PeersMayShrink bool
	// CaughtUp is set when the node applies a missed reload (see [Core.CatchUp]). It is
	// cleared once all nodes are present and agree on the cluster's total votes.
	CaughtUp bool
}

// isInformed reports whether the node that sent this Info can be trusted to remember the quorum
// rules that it has confirmed. A node that has just restarted may have forgotten them.
func (in Info) isInformed() bool {
	if in.Memory == nil {
		return in.Epoch > 0
	}
	return in.Memory.Informed
}

// adoptLatestView copies the expected votes and the wait_for_all state from the member that was
// quorate most recently. All members reach the same result.
//
// The method does not simply pick a member that claims to be quorate, because such a claim can be stale. For
// example, a node that was paused still considers itself quorate after the other nodes have formed a ring without
// it.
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
	c.wfa = c.waitsForAll() && waits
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

// adoptLatestRules brings this node's quorum rules up to date after a membership change. Each member has announced
// its current rule and its pending proposal, if any. This node adopts the newest rule and the newest proposal. The
// argument is the [Info] of the member that had quorum most recently.
func (c *Core) adoptLatestRules(latest Info) {
	c.round, c.olderTie = round{}, 0
	if !c.usesRules() {
		c.rule, c.next = Rule{}, Rule{}
		return
	}
	onlyOlderReleases := latest.Epoch > 0
	for _, id := range c.members {
		in := c.nodes[id].info
		if in.Epoch == latest.Epoch && (in.Memory == nil || in.Memory.Mixed) {
			c.olderTie = latest.Tie
		}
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

// restrictVoters creates a quorum [Rule] that keeps newly configured nodes from voting. It acts only if three
// conditions hold. First, the cluster has no rule yet. Second, this partition is quorate. Third, the votes in some
// member's nodelist add up to more than the partition's expected votes.
//
// This situation arises when an administrator adds nodes to the configuration file, and one member restarts before
// the cluster reloads the file. Without a rule, the restarted member and the added nodes could form a quorate
// partition under the old expected votes. The remaining members could form a second quorate partition.
func (c *Core) restrictVoters() {
	expected := c.nodes[c.cfg.Self].info.Expected
	if !c.quorate || !c.usesRules() || c.rule.exists() || expected >= c.highestFullVotes() {
		return
	}
	c.rule = Rule{Expected: expected, Voters: c.withMemberVotes(nil)}
	c.rule.Voters = c.wantedVoters(expected)
}

// ruleOfOlderRelease builds a [Rule] from the expected votes and tie breaker that a node has announced. It is needed
// for nodes whose Quorate release is too old to send a Rule.
func (c *Core) ruleOfOlderRelease(in Info) Rule {
	r := Rule{ID: RuleID{Ring: in.Epoch}, Expected: in.Expected}
	if c.cfg.AutoTieBreaker {
		// Older Quorate releases announce a tie breaker node even if auto_tie_breaker is off.
		r.Tie = in.Tie
	}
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
