// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorum

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/messaging"
)

// A Rule is an agreed way to count votes: it fixes the expected votes, the tie breaker and the nodes that may vote.
// Under any one rule, at most one partition can have quorum.
//
// Rules are needed because options such as last_man_standing and auto_tie_breaker change the terms of quorum at run
// time. Without an agreed rule, a node that missed such a change would count votes differently from the other nodes.
//
// The zero value means that there is no rule. A rule is never modified after it has been proposed.
type Rule struct {
	ID       RuleID
	Expected uint32
	// Tie is the tie breaker node, or 0 if there is none.
	Tie messaging.NodeID
	// Voters maps each node that may vote to its number of votes. Those votes add up to at most the
	// Expected field. If the map is empty, all nodes may vote.
	Voters map[messaging.NodeID]uint32
}

// A RuleID identifies a proposal by its ring number and its position among that ring's
// proposals. Ring numbers increase even across restarts, so IDs are ordered by age.
type RuleID struct {
	Ring uint64
	Step uint32
}

func (id RuleID) compare(other RuleID) int {
	return cmp.Or(cmp.Compare(id.Ring, other.Ring), cmp.Compare(id.Step, other.Step))
}

func (r Rule) exists() bool { return r.Expected > 0 }

// hasSameTerms reports whether two rules are equal except for their IDs.
func (r Rule) hasSameTerms(other Rule) bool {
	return r.Expected == other.Expected && r.Tie == other.Tie && maps.Equal(r.Voters, other.Voters)
}

// newerRule returns the more recent of two quorum rules. Two partitions can propose rules with the same ID after an
// administrator has lowered the votes. The rule with more expected votes, and then with more voters, wins such a tie.
// The remaining comparisons only make all members choose the same rule.
func newerRule(a, b Rule) Rule {
	order := cmp.Or(a.ID.compare(b.ID), cmp.Compare(a.Expected, b.Expected), cmp.Compare(len(a.Voters), len(b.Voters)),
		slices.Compare(slices.Sorted(maps.Keys(a.Voters)), slices.Sorted(maps.Keys(b.Voters))), cmp.Compare(a.Tie, b.Tie))
	if order < 0 {
		return b
	}
	return a
}

// usesRules reports whether partitions must satisfy a [Rule] to be quorate. Rules are not used with a quorum
// device or with two_node. A rule demands a majority of the nodes' votes, whereas those two options exist to allow
// quorum without such a majority.
func (c *Core) usesRules() bool { return !c.cfg.Off && !c.cfg.TwoNode && c.cfg.Device.Name == "" }

// canShrink reports whether last_man_standing or allow_downscale is enabled. Both options lower the expected votes
// automatically.
func (c *Core) canShrink() bool { return c.cfg.LastManStanding || c.cfg.AllowDownscale }

// needsRule reports whether the cluster needs a quorum [Rule] from the start. This is the case
// if this node uses auto_tie_breaker, or if this node or a peer may use last_man_standing or
// allow_downscale.
//
// Without those options, a cluster creates its first rule on demand. That happens when an
// administrator lowers the expected votes, or when a reload adds a node or changes a node's
// votes. It also happens when a node starts with a longer nodelist than the other members
// have.
func (c *Core) needsRule() bool { return c.cfg.AutoTieBreaker || c.canShrink() || c.peersMayShrink }

// isAccepted reports whether this partition has enough votes under the current quorum [Rule]. If a new rule has been
// proposed, the partition needs enough votes under both rules, because other nodes may already have switched to the
// new one.
//
// If informedOnly is true, the votes of freshly restarted nodes are ignored, because those nodes may have agreed to a
// newer rule and then forgotten it.
func (c *Core) isAccepted(informedOnly bool) bool {
	if !c.usesRules() || c.hasAllVotes() {
		return true
	}
	if !c.rule.exists() && informedOnly {
		return false
	}
	return c.satisfies(c.rule, informedOnly) && c.satisfies(c.next, informedOnly)
}

// The satisfies method reports whether the current members have enough votes under a quorum rule. A majority of
// the rule's expected votes is enough. Exactly half of the expected votes is also enough if the tie breaker node
// is one of the members.
//
// A node that has just restarted might have agreed to a newer rule and then forgotten it (see Memory.Informed).
// The tie breaker check therefore always ignores the votes of such a node. The majority check ignores them only if
// the argument informedOnly is true.
func (c *Core) satisfies(r Rule, informedOnly bool) bool {
	if !r.exists() {
		return true
	}
	var counted, informed uint64
	for _, id := range c.members {
		in := c.nodes[id].info
		votes := uint64(in.Votes)
		if len(r.Voters) > 0 {
			votes = uint64(r.Voters[id])
		}
		if in.isInformed() {
			informed += votes
		}
		if in.isInformed() || !informedOnly {
			counted += votes
		}
	}
	expected := uint64(r.Expected)
	return 2*counted > expected || 2*informed == expected && c.hasTieBreaker(r)
}

// hasAllVotes reports whether this partition has all votes of the cluster, in which case no other
// partition exists.
func (c *Core) hasAllVotes() bool {
	votes, _ := c.nodeVotes()
	return votes >= c.highestFullVotes()
}

// highestFullVotes returns the cluster's total votes, including those of absent nodes. If the
// members disagree about the total, it returns the highest value.
func (c *Core) highestFullVotes() uint32 {
	all := c.fullVotes()
	for _, id := range c.members {
		if m := c.nodes[id].info.Memory; m != nil {
			all = max(all, m.Full)
		}
	}
	return all
}

// fullVotes returns the total votes of the cluster as far as this node knows, including the votes
// of absent nodes.
func (c *Core) fullVotes() uint32 {
	if c.cfg.Tracking {
		return max(c.full, c.tracked)
	}
	return c.full
}

// hasTieBreaker reports whether this partition contains the tie breaker node of the given
// quorum rule. It returns false if that node has just restarted. Before its restart, the node
// may already have broken the tie in favor of the other half of the cluster.
//
// The method takes the tie breaker from the quorum rule and ignores the local auto_tie_breaker setting. All members
// therefore get the same result, even while only some of them have auto_tie_breaker enabled.
func (c *Core) hasTieBreaker(r Rule) bool {
	return slices.Contains(c.members, r.Tie) && c.nodes[r.Tie].info.isInformed()
}

// winsTie reports whether this partition has exactly half of the votes and the tie breaker.
//
// Quorate avoids two behaviors of corosync that can make two partitions quorate at once. First, corosync rounds down
// when it halves an odd number of votes, so a minority can count as half. Second, each corosync node uses the tie
// breaker that it remembers, which may be outdated.
//
// As an example of the second problem, suppose that node 1 is the tie breaker of a four-node corosync cluster and
// becomes isolated. The other three nodes choose node 2 as their new tie breaker, but node 1 does not know that.
// If the cluster then splits into {1, 4} and {2, 3}, each half believes that it has the tie breaker.
func (c *Core) winsTie(total uint32) bool {
	return c.hasTieBreaker(c.rule) && 2*total == c.nodes[c.cfg.Self].info.Expected
}

// tieBreaker chooses the tie breaker among the members. If Config.TieBreakers is not empty, the result is the
// first listed node that is a member, or 0 if there is none. Otherwise the result is the member with the lowest
// ID, or with the highest ID if Config.TieHighest is set.
func (c *Core) tieBreaker() messaging.NodeID {
	for _, id := range c.cfg.TieBreakers {
		if slices.Contains(c.members, id) {
			return id
		}
	}
	switch {
	case len(c.cfg.TieBreakers) > 0:
		return 0
	case c.cfg.TieHighest:
		return slices.Max(c.members)
	}
	return slices.Min(c.members)
}
