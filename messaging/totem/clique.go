// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// Two nodes cannot share a ring if one cannot hear the other, even if both can hear all other
// nodes. A rule must decide which of the two stays. Without a rule, the first node to report the
// fault would stay. The other node would then rejoin through a member that hears both, and the ring
// would be re-formed forever.
//
// Nodes use their JOIN and merge detect packets to report which peers they cannot hear. If a joining node lacks
// two-way connectivity with some member, it is admitted only if the resulting ring is larger than the current one.
// The ring cannot grow forever, so the membership eventually settles.
//
// A joining node never replaces a member if the ring would stay the same size. The joining node may have been
// excluded earlier and may be about to be fenced. Evicting a member in its favor would get that member fenced too, or
// cost the ring its quorum.
//
// These connectivity reports can be slightly out of date. For example, node 2 reports that node 1
// is dead. Node 1 then restarts, and node 3 hears node 1 before node 2 does. The ring therefore
// waits before it evicts a member in favor of a newcomer. The wait gives node 2 time to hear node 1
// and withdraw its report.

// minAdmissionWait applies when a joining node and a member of the ring cannot communicate. The problem must last
// this long, or for the token timeout if that is longer, before the member may be evicted in favor of the joining
// node.
//
// The wait is needed because a node that was just plugged in reaches some neighbors later than
// others. The kernel retries address resolution for each neighbor only once a second. The wait
// allows for several such retries, because a member that is evicted by mistake would be fenced.
const minAdmissionWait = 3 * time.Second

// A report is another node's latest list of the nodes that it cannot hear.
type report struct {
	node messaging.NodeID
	deaf nodeSet
}

// A doubt records how long a joining node has lacked two-way connectivity with some member of the
// ring.
type doubt struct {
	node        messaging.NodeID
	since, last time.Duration
}

// trackUnreachable records that the joining node n cannot communicate with some members.
// It returns true once the problem has lasted long enough to justify evicting a member in
// favor of n.
func (c *Core) trackUnreachable(n messaging.NodeID) bool {
	for i := range c.doubts {
		d := &c.doubts[i]
		if d.node != n {
			continue
		}
		if c.now-d.last > c.cfg.Token {
			d.since = c.now
		}
		d.last = c.now
		return c.now-d.since >= max(c.cfg.Token, minAdmissionWait)
	}
	if len(c.doubts) < MaxNodes {
		c.doubts = append(c.doubts, doubt{n, c.now, c.now})
	}
	return false
}

// deniedNodes returns the newcomers that are currently denied admission.
func (c *Core) deniedNodes() (set nodeSet) {
	for i := range c.doubts {
		if d := &c.doubts[i]; c.now-d.last <= c.cfg.Token && !c.memb.has(d.node) {
			set = set.with(d.node)
		}
	}
	return set
}

// requestReports requests fresh connectivity reports from all nodes. This is needed because the
// network fault that keeps a newcomer out may have been repaired, and the report of the
// repair may have been lost.
func (c *Core) requestReports() {
	if c.now-c.asked < c.cfg.Token && c.asked > 0 {
		return
	}
	c.asked = c.now
	c.broadcastMergeDetect(true)
}

// sendReport sends a connectivity report to a node that has requested one.
func (c *Core) sendReport() {
	if c.state == Operational && c.now-c.answered >= c.cfg.Token/4 {
		c.answered = c.now
		c.broadcastMergeDetect(false)
	}
}

// reports lists the latest connectivity report of each node, sorted by node.
type reports []report

// of returns the nodes that node n cannot hear, according to its latest report.
func (r *reports) of(n messaging.NodeID) nodeSet {
	for _, e := range *r {
		if e.node == n {
			return e.deaf
		}
	}
	return nil
}

func (r *reports) update(n messaging.NodeID, deaf nodeSet) {
	i, found := slices.BinarySearchFunc(*r, n, func(e report, n messaging.NodeID) int { return cmp.Compare(e.node, n) })
	switch {
	case found && len(deaf) == 0:
		*r = slices.Delete(*r, i, i+1)
	case found:
		(*r)[i].deaf = deaf
	case len(deaf) > 0 && len(*r) < MaxNodes:
		*r = slices.Insert(*r, i, report{n, deaf})
	}
}

func (r *reports) archive(a *archive) {
	n := a.count(len(*r), MaxNodes)
	if a.load {
		*r = make(reports, n)
	}
	for i := range *r {
		num(a, &(*r)[i].node)
		a.nodes(&(*r)[i].deaf)
	}
}

// brokenPairs finds the pairs of nodes that lack two-way connectivity. It also counts
// these broken connections for each node. Both results are indexed by position in the set.
func (c *Core) brokenPairs(set nodeSet) (pairs [][]bool, lacks []int) {
	pairs, lacks = make([][]bool, len(set)), make([]int, len(set))
	for i := range pairs {
		pairs[i] = make([]bool, len(set))
	}
	note := func(a messaging.NodeID, deaf nodeSet) {
		i, there := slices.BinarySearch(set, a)
		if !there {
			return
		}
		for _, b := range deaf {
			if j, there := slices.BinarySearch(set, b); there && i != j && !pairs[i][j] {
				pairs[i][j], pairs[j][i] = true, true
				lacks[i]++
				lacks[j]++
			}
		}
	}
	note(c.self, c.suspects)
	for i := range c.reports {
		if r := &c.reports[i]; r.node != c.self {
			note(r.node, r.deaf)
		}
	}
	return pairs, lacks
}

// connectedSubset removes nodes from a set until all remaining nodes can hear each other. Each
// step removes the node with the most broken connections; ties remove the highest node
// ID.
func (c *Core) connectedSubset(set nodeSet) nodeSet {
	pairs, lacks := c.brokenPairs(set)
	var gone nodeSet
	for {
		worst := -1
		for i, n := range lacks {
			if n > 0 && (worst < 0 || n >= lacks[worst]) {
				worst = i
			}
		}
		if worst < 0 {
			return set.minus(gone)
		}
		gone = gone.with(set[worst])
		lacks[worst] = 0
		for j, lacked := range pairs[worst] {
			if lacked && lacks[j] > 0 {
				lacks[j]--
			}
		}
	}
}

// tryAdmit reports whether to merge with a joining node and the other members of that node's ring. It always agrees
// if all nodes can hear each other. Otherwise it finds a subset of nodes that can, and agrees only if that subset
// includes this node, is larger than this ring, and is larger than the other ring or contains all of it. The
// connectivity problem must also have lasted for a while (see minAdmissionWait). The nodes outside the subset are
// then marked as failed.
func (c *Core) tryAdmit(from messaging.NodeID, others nodeSet) bool {
	if len(c.reports) == 0 && len(c.suspects) == 0 {
		return true
	}
	all := c.memb.union(others).with(from)
	if len(all) > MaxNodes {
		return false
	}
	best := c.connectedSubset(all)
	if len(best) == len(all) {
		return true
	}
	settled := c.trackUnreachable(from)
	helpsBoth := len(best) > len(c.memb) && (len(best) > len(others) || others.subsetOf(best))
	// If merging would not give a larger ring, refuse all joining nodes explicitly. A joining node that has missed
	// some connectivity reports cannot reach that conclusion itself, and would keep trying.
	refused := all.minus(c.memb)
	if helpsBoth {
		refused = refused.minus(best)
	}
	for _, n := range refused {
		c.trackUnreachable(n)
	}
	if !best.has(c.self) || !helpsBoth || !settled {
		c.requestReports()
		return false
	}
	c.proc = c.proc.union(best)
	c.failed = c.failed.union(all.minus(best))
	return true
}

// shouldDropMembers handles a joining node's claim that some members of this ring have failed. It
// reports whether to accept the claim and drop those members. To decide, it computes the best
// possible ring from the current members and the joining nodes. It accepts the claim if that ring
// includes the local node, omits the accused members, and is larger than the current ring.
func (c *Core) shouldDropMembers(from messaging.NodeID, proc, failed nodeSet) bool {
	all := c.memb.union(proc.minus(failed)).with(from)
	if len(all) > MaxNodes {
		return false
	}
	best := c.connectedSubset(all)
	for _, n := range failed {
		if c.memb.has(n) && best.has(n) {
			return false
		}
	}
	return best.has(c.self) && len(best) > len(c.memb)
}

// isAccuserInDoubt reports whether to ignore a membership proposal for now, because its sender may be the faulty
// node. That is suspected if the sender (the accuser) declares several members failed, and no other member has
// trouble hearing them. If the accused members are alive, excluding the accuser instead leaves a larger ring.
//
// When an accusation first arrives, this node only starts a membership negotiation, which gives the accused members a
// chance to answer. The accuser repeats its proposal one join interval later. If fewer than two of the accused
// members have answered by then, this node accepts the proposal. Otherwise it keeps ignoring the proposal, and the
// accuser is excluded when an accused member rejects it or the consensus timeout expires.
//
// An accusation is never doubted if a second member cannot hear the accused nodes either. The second member cannot
// withdraw its own accusation, so excluding the first accuser would only cost the ring one more node.
func (c *Core) isAccuserInDoubt(from messaging.NodeID, theirFailed nodeSet, repeated bool) bool {
	if !c.memb.has(from) || theirFailed.has(c.self) {
		return false
	}
	accused := c.reports.of(from).filter(theirFailed.has).filter(c.memb.has).minus(c.failed)
	for _, r := range c.reports {
		if r.node != from && c.memb.has(r.node) && !c.failed.has(r.node) {
			accused = accused.minus(r.deaf)
		}
	}
	if repeated && c.state == Gather {
		accused = accused.filter(c.consensus.has)
	}
	return len(accused) > 1
}
