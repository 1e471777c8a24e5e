// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"

	"github.com/quorate/quorate/messaging"
)

// Errors returned for administrators' requests.
var (
	// ErrVotes means that a request to change a node's votes or the expected votes was rejected. The requested
	// number is out of range, is lower than the total votes of the current members, or would make the partition
	// lose quorum.
	ErrVotes = fmt.Errorf("%w: votes out of range", messaging.ErrInvalid)
)

// CheckExpected returns an error if the expected votes cannot be set to v. All members give the
// same answer, because the check uses only state that was delivered in the total order.
func (c *Core) CheckExpected(v uint32) error {
	total := c.orderedTotal()
	if v < total || v == 0 {
		return fmt.Errorf("%w: cannot set the expected votes to %d, because %d votes are already present", ErrVotes, v, total)
	}
	if v > MaxVotes {
		return fmt.Errorf("%w: the expected votes must not exceed %d", ErrVotes, MaxVotes)
	}
	if c.quorate && total < max((v+2)/2, (total+2)/2) && !c.isTwoNodeActive() {
		return fmt.Errorf("%w: with %d expected votes, this partition of %d votes would lose quorum", ErrVotes, v, total)
	}
	return nil
}

// SetExpected changes the expected votes. If it lowers them, this node also stops waiting for absent nodes to
// confirm a change of the quorum device. All members must call SetExpected at the same point in the message order.
func (c *Core) SetExpected(v uint32) []Action {
	if v == 0 || v > MaxVotes {
		return nil
	}
	c.forgetCatchingUp()
	if v < c.nodes[c.cfg.Self].info.Expected {
		c.confirmAbsentNodes()
	}
	return c.saveAgreedDevice(c.setExpected(nil, v, byAdministrator))
}

// setExpected changes the expected votes to v. A partition must normally also satisfy the quorum [Rule], which prevents
// a second quorate partition. The method waives that requirement if the request implies that the absent nodes are down.
// A request implies this in two cases:
//
//   - An administrator lowers the expected votes. A node that is catching up with a missed reload does not count as an
//     administrator.
//   - The new value does not exceed the total votes of the current members.
func (c *Core) setExpected(out []Action, v uint32, by origin) []Action {
	before := c.nodes[c.cfg.Self].info.Expected
	c.cfg.ExpectedVotes, c.barrier, c.target = v, v, 0
	v = c.atLeastTracked(v)
	c.setAllExpected(v)
	present, _ := c.nodeVotes()
	c.accepted = c.accepted || v < before && by == byAdministrator || v <= present
	out = c.recalculate(out)
	if c.quorate && v < before && c.usesRules() && !c.rule.exists() {
		// Save the old expected votes in a rule. The old value then still applies if the ring breaks before all members
		// have confirmed the new value.
		c.rule = Rule{Expected: before}
	}
	return c.proposeIfNeeded(out)
}

// atLeastTracked raises v to the highest expected votes ever seen, if expected_votes_tracking is enabled.
func (c *Core) atLeastTracked(v uint32) uint32 {
	if c.cfg.Tracking {
		return max(v, c.tracked)
	}
	return v
}

// CheckVotes returns an error if a node cannot be given the requested number of votes.
func (c *Core) CheckVotes(id messaging.NodeID, votes uint32) error {
	n := c.nodes[id]
	switch {
	case n == nil:
		return fmt.Errorf("%w: node %d has not been a member since this daemon started", messaging.ErrNoNode, id)
	case votes > MaxVotes:
		return fmt.Errorf("%w: the votes of a node must not exceed %d", ErrVotes, MaxVotes)
	}
	total := c.orderedTotal()
	if n.member {
		total = total - n.info.Votes + votes
	}
	if need := max((c.highestExpected()+2)/2, (total+2)/2); need > total && !c.isTwoNodeActive() {
		return fmt.Errorf("%w: setting the votes of node %d to %d would leave too few votes for quorum (%d present, %d needed)",
			ErrVotes, id, votes, total, need)
	}
	return nil
}

// SetVotes changes the votes of one node. All members must call it at the same point in the message
// order.
func (c *Core) SetVotes(id messaging.NodeID, votes uint32) []Action {
	n := c.nodes[id]
	if n == nil || votes > MaxVotes {
		return nil
	}
	n.info.Votes = votes
	if id == c.cfg.Self {
		c.cfg.Votes = votes
	}
	if votes > 1 {
		c.cfg.LastManStanding = false
	}
	c.accepted = true // an administrator's request overrides the quorum rules
	return c.recalculate(nil)
}

// Reconfigure applies the options that can change at run time. These are the votes, the expected
// votes, the quorum device and two_node. A change of two_node also changes the wait_for_all setting
// that two_node implies. All members must call Reconfigure at the same point in the message order.
//
// Reconfigure also resets each node's votes to the configured value, which undoes any [Core.SetVotes] call. If a
// SetVotes call raised the expected votes, they return to the configured value too, but only after the members
// have announced their new votes. A minority keeps its expected votes unless the configured value has changed, because
// the other nodes may have quorum.
func (c *Core) Reconfigure(cfg Config) []Action { return c.reconfigure(cfg, byAdministrator) }

func (c *Core) reconfigure(cfg Config, by origin) []Action {
	cfg, _ = cfg.Normalize()
	if cfg.validate() != nil || cfg.ExpectedVotes == 0 {
		return nil
	}
	isMajority := c.orderedTotal() >= c.quorum
	if c.cfg.TwoNode != cfg.TwoNode {
		if c.cfg.WaitForAll != cfg.WaitForAll {
			c.cfg.WaitForAll = cfg.WaitForAll
			c.wfa = false
		}
		c.cfg.TwoNode = cfg.TwoNode
	}
	c.reloadDevice(cfg, by)
	// If the reload turns last_man_standing off, apply that change at once. For example, giving a node two votes turns
	// the option off. The option is safe only while all nodes also use wait_for_all. Without last_man_standing, the new
	// configuration no longer implies wait_for_all, so any node that restarts will run without wait_for_all.
	c.cfg.LastManStanding = c.cfg.LastManStanding && cfg.LastManStanding
	// If the reload turns auto_tie_breaker on, apply that change. For example, [Config.Normalize] disables the
	// option while the total number of votes is odd, and a reload that adds a node can make the total even.
	c.cfg.AutoTieBreaker = c.cfg.AutoTieBreaker || cfg.AutoTieBreaker
	c.full = cfg.ExpectedVotes
	c.accepted = c.accepted || !c.usesRules()
	c.applyNodeVotes(cfg)
	self := c.nodes[c.cfg.Self]
	// Update the expected votes in two cases: the configured value has changed, or the value in use is lower than the
	// configured value. The second case arises if this node restarted after the configuration file was edited. The node
	// read the new value at startup, but then adopted the old value from the other members.
	changed := c.cfg.ExpectedVotes != cfg.ExpectedVotes || self.info.Expected < cfg.ExpectedVotes && !c.canShrink()
	c.cfg.Votes, self.info.Votes = cfg.Votes, cfg.Votes
	c.settling, c.reloadedBy = changed || isMajority, by
	out := []Action{&Tell{}}
	if changed {
		return c.setExpected(out, cfg.ExpectedVotes, by)
	}
	return c.recalculate(out)
}

// applyNodeVotes sets the votes of all nodes from a new nodelist, in one step. Updating one
// node at a time could raise the expected votes by accident. For example, a vote that moves
// from node 1 to node 2 could briefly be counted on both nodes.
//
// A node that misses the reload keeps counting with the old votes, which could lead to two
// quorate partitions. To prevent that, the method saves the old votes in a [Rule]. Until all
// members have confirmed the change, a ring needs enough votes under both the old and the new
// nodelist. The current ring is exempt if it was already quorate before the reload.
//
// The method also saves the old votes in a rule if the reload adds nodes. This guards against a reload that reaches
// only a minority of the members. Without the rule, that minority could reach quorum together with the added nodes.
func (c *Core) applyNodeVotes(cfg Config) {
	if c.usesRules() && len(c.rule.Voters) == 0 && (cfg.ChangesVotesOf(c.cfg) || c.quorate && cfg.addsNodesTo(c.cfg)) {
		c.rule.Voters = c.withMemberVotes(c.cfg.NodeVotes)
		if !c.rule.exists() {
			c.rule.Expected = c.nodes[c.cfg.Self].info.Expected
		}
		c.accepted = c.accepted && (c.quorate || c.isAccepted(false))
	}
	c.cfg.NodeVotes = cfg.NodeVotes
	for id, n := range c.nodes {
		if votes, listed := cfg.NodeVotes[id]; listed {
			n.info.Votes = min(votes, MaxVotes)
		}
	}
}
