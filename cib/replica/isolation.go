// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

// Isolation returns the reason why a later merge could discard a configuration change that is made on this replica now.
// It returns "" if the replica has quorum and has missed no change.
func (c *Core) Isolation() string {
	switch {
	case c.fresh.missedNothing || !c.watchesRing:
		return ""
	case c.ring != nil && !c.ring.Quorate:
		return "this node has no quorum"
	case c.ring == nil || c.mode != ModeReady:
		return "this node is still synchronizing with the other nodes"
	}
	return "this node may have missed changes that a node which is now absent has made"
}

// learnCompleteness sets the flag missedNothing (see [freshness]) after a member's report about the current, quorate ring.
// The group's document has every acknowledged change in four cases: the group is a majority of the voters, it has all
// configured nodes, one member has missed nothing, or the daemon had missed nothing and has only restarted within this ring.
func (c *Core) learnCompleteness(report *ringReport) {
	if c.ring == nil || !c.ring.Quorate || report.Seq != c.ring.Seq {
		return
	}
	present := nodesOf(c.members)
	hasAll := countIn(present, c.ring.Nodes) == len(c.ring.Nodes)
	hasRestarted := c.completeIn != 0 && c.completeIn == c.ring.Seq && countIn(c.ring.Members, present) == len(c.ring.Members)
	if c.standingOf(c.self) == standingMajority || hasAll || report.Complete || hasRestarted {
		c.fresh.missedNothing = true
	}
}
