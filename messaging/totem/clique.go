// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file decides which node stays in the ring when two nodes, A and B, can reach all nodes except each other. A
// and B cannot both be members. Suppose that the first node to report the fault always won. Then A would evict B,
// B would rejoin through a third node and evict A, and so on forever.
//
// To keep the membership stable, each node includes a connectivity report in its JOIN and merge detect packets.
// The report lists the peers that the node cannot hear. If the reports show a broken connection between a joining
// node and a member, the joining node is admitted only if the ring ends up larger. A ring cannot grow forever, so
// the membership changes eventually stop.
//
// In particular, the ring never swaps one member for one joining node. The cluster may be about to fence the joining
// node, because that node dropped out earlier. After a swap, the cluster would fence the evicted member as well, or
// lose quorum.
//
// The ring waits before it evicts a member in favor of a joining node, because connectivity reports can be out of
// date. For example, node 1 crashes, and node 2 reports that it cannot hear node 1. When node 1 restarts, that old
// report suggests a broken link between the two. The wait gives node 2 time to hear node 1 and withdraw the report.

// minAdmissionWait is how long the ring waits before it evicts a member that cannot communicate with a joining node.
// If the token timeout is longer, the ring waits for that time instead.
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

// A doubt is the record of a joining node that cannot communicate with some member of the ring. The record holds
// the times at which the broken connection was first and last seen.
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

// deniedNodes returns the joining nodes that this ring currently refuses to admit.
func (c *Core) deniedNodes() (set nodeSet) {
	for i := range c.doubts {
		if d := &c.doubts[i]; c.now-d.last <= c.cfg.Token && !c.memb.has(d.node) {
			set = set.with(d.node)
		}
	}
	return set
}

// requestReports asks all nodes for fresh connectivity reports. It is called when a joining node is refused
// because of a broken connection. The connection might work again, and the report that said so might have been
// lost.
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

// tryAdmit reports whether this ring should merge with the ring of a joining node. The answer is yes if all nodes of
// both rings can hear each other.
//
// If some connections are broken, tryAdmit picks a fully connected subset of the nodes as the merged ring. The
// merge must benefit both rings. It benefits the local ring if the merged ring is larger and includes the local
// node. It benefits the joining ring if the merged ring is larger or includes all members of the joining ring.
//
// A merge that would leave some nodes out is delayed, because the connections of those nodes might recover (see
// minAdmissionWait). If the merge goes ahead after the delay, the omitted nodes are marked as failed.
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
	// Record which joining nodes are refused, so that this ring's merge detect packets can tell those nodes to
	// stop trying. A refused node might not have the connectivity reports that would tell it the same. If the
	// merge would not benefit both rings, all joining nodes are refused.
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

// shouldDropMembers reports whether to evict the members that a joining node has declared failed. It returns true
// only if the ring would grow as a result. To decide, shouldDropMembers picks a fully connected subset of the
// members and the joining nodes. That subset must be larger than the current ring and must include the local node.
// It must not include any member that was declared failed.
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

// isAccuserInDoubt reports whether to ignore a JOIN packet for now, because its sender may be faulty. For example,
// node 1 (the accuser) declares nodes 2 and 3 failed, but all other members can still hear them. It is then better to
// exclude node 1 than to lose two healthy nodes.
//
// To find out whether the accused members are alive, this node starts a membership negotiation. One join interval
// later, when the accuser repeats its JOIN packet, this node counts the accused members that have answered. If at
// most one has answered, this node believes the accuser. If two or more have answered, this node keeps ignoring
// the accuser. The accuser is then excluded, either by an accused member or by the consensus timeout.
//
// If two members both report that they cannot hear the same node, this node believes them at once. Excluding one
// accuser would not save the accused node, because the second accuser cannot withdraw its report. The ring would
// only lose an extra member.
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
