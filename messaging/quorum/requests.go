// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"fmt"

	"github.com/quorate/quorate/messaging"
)

// Errors returned for administrators' requests.
var (
	// ErrVotes means that a request to change the votes or the expected votes was rejected. The
	// number is out of range, is lower than the votes that are present, or would make the partition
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

// SetExpected changes the expected votes. All members must call it at the same point in the message
// order.
func (c *Core) SetExpected(v uint32) []Action {
	if v == 0 || v > MaxVotes {
		return nil
	}
	return c.setExpected(nil, v)
}

// setExpected applies the expected votes that an administrator has chosen. If the new value is
// lower than the old one, or equals the votes present, the request counts as the administrator's
// confirmation that the absent nodes are down. The current membership then no longer has to satisfy
// the quorum rules (see [Rule]).
func (c *Core) setExpected(out []Action, v uint32) []Action {
	before := c.nodes[c.cfg.Self].info.Expected
	c.cfg.ExpectedVotes, c.barrier, c.target = v, v, 0
	if c.cfg.Tracking {
		v = max(v, c.tracked)
	}
	c.setAllExpected(v)
	present, _ := c.nodeVotes()
	c.accepted = c.accepted || v < before || v <= present
	out = c.recalculate(out)
	if c.quorate && v < before && c.usesRules() && !c.rule.exists() {
		c.rule = Rule{Expected: before} // later memberships use the old value until the change is confirmed
	}
	return c.proposeIfNeeded(out)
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
	c.accepted = true // the administrator may be making this partition quorate
	return c.recalculate(nil)
}

// Reconfigure applies the options that can change at run time. These are the votes, the expected
// votes, the quorum device and two_node. A change of two_node also changes the wait_for_all setting
// that two_node implies. All members must call Reconfigure at the same point in the message order.
//
// Reconfigure also removes any extra votes that an administrator gave to nodes at run time. If
// those votes raised the expected votes, the expected votes drop back once the members have
// announced their configured votes.
func (c *Core) Reconfigure(cfg Config) []Action {
	cfg, _ = cfg.Normalize()
	if cfg.validate() != nil || cfg.ExpectedVotes == 0 {
		return nil
	}
	if c.cfg.TwoNode != cfg.TwoNode {
		if c.cfg.WaitForAll != cfg.WaitForAll {
			c.cfg.WaitForAll = cfg.WaitForAll
			c.wfa = false
		}
		c.cfg.TwoNode = cfg.TwoNode
	}
	if c.cfg.Device != cfg.Device {
		c.cfg.Device = cfg.Device
		c.device = initialDeviceFlags(cfg.Device)
	}
	// Disable last_man_standing if the new configuration disables it, as happens when a node gets more than one vote.
	// Keeping the option would be unsafe, because it relies on wait_for_all. The new configuration no longer implies
	// wait_for_all, so a restarted node would not wait for the others.
	c.cfg.LastManStanding = c.cfg.LastManStanding && cfg.LastManStanding
	// Enable auto_tie_breaker if the new configuration allows it. Normalize may have disabled the
	// option earlier, because the number of votes was odd.
	c.cfg.AutoTieBreaker = c.cfg.AutoTieBreaker || cfg.AutoTieBreaker
	c.full = cfg.ExpectedVotes
	c.accepted = c.accepted || !c.usesRules()
	c.applyNodeVotes(cfg)
	self := c.nodes[c.cfg.Self]
	changed := c.cfg.ExpectedVotes != cfg.ExpectedVotes
	c.cfg.Votes, self.info.Votes = cfg.Votes, cfg.Votes
	c.settling = true
	out := []Action{&Tell{}}
	if changed {
		return c.setExpected(out, cfg.ExpectedVotes)
	}
	return c.recalculate(out)
}

// applyNodeVotes sets the votes of all nodes from a new nodelist. It sets them all at once, because
// a mixture of old and new votes could add up to more than the expected votes, and would then raise
// the expected votes.
//
// Some members may miss the reload and keep the old votes, so the method stores the old votes in a [Rule]. Until all
// members have confirmed the new votes, any later membership must have quorum under both the old and the new votes.
// An inquorate partition also cannot become quorate through the new votes alone, because another partition may have
// quorum under the old ones.
func (c *Core) applyNodeVotes(cfg Config) {
	if c.usesRules() && len(c.rule.Voters) == 0 && cfg.ChangesVotesOf(c.cfg) {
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
