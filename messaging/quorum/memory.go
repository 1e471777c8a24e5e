// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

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
	// PeersMayShrink is true if the sender suspects that other nodes use last_man_standing or
	// allow_downscale; see [Core.PeersMayShrink].
	PeersMayShrink bool
	// CaughtUp is set when the node applies a missed reload (see [Core.CatchUp]). It is
	// cleared once all nodes are present and agree on the cluster's total votes.
	CaughtUp bool
}

// isInformed reports whether the node that sent this Info can be trusted to remember the quorum
// rules that it has confirmed. A node that has just restarted may have forgotten them.
func (in Info) isInformed() bool { return in.Memory != nil && in.Memory.Informed }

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
// its current rule and its pending proposal, if any. This node adopts the newest rule and the newest proposal.
func (c *Core) adoptLatestRules() {
	c.round = round{}
	if !c.usesRules() {
		c.rule, c.next = Rule{}, Rule{}
		return
	}
	for _, id := range c.members {
		if m := c.nodes[id].info.Memory; m != nil {
			c.rule, c.next = newerRule(c.rule, m.Rule), newerRule(c.next, m.Next)
			c.round.uninformed = c.round.uninformed || !m.Informed
		}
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
