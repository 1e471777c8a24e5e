// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package totem

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// This file handles partial connectivity. Suppose that nodes A and B cannot reach each other,
// but can reach all other nodes. Only one of the two can be a member of the ring, and the
// protocol has to choose. It cannot simply believe whichever node reports the fault first. If
// it did, A would evict B, then B would rejoin through a third node and evict A, and so on
// forever.
//
// To keep the membership stable, each node includes a connectivity report in its JOIN and
// merge detect packets. The report lists the peers that the node cannot hear. If the reports
// show a broken connection between a joining node and a member, the joining node is admitted
// only if the ring ends up larger. A ring cannot grow forever, so the membership changes
// eventually stop.
//
// In particular, the ring never swaps one member for one joining node. The joining node might
// already be due for fencing because it dropped out earlier. After a swap, the cluster would
// have to fence both nodes, or would lose quorum.
//
// Even if an eviction would make the ring larger, the ring first waits, because connectivity
// reports can be out of date. For example, node 1 crashes, and node 2 reports that it cannot
// hear node 1. After node 1 has restarted, the old report wrongly suggests that the link
// between nodes 1 and 2 is broken. During the wait, node 2 can hear from node 1 and withdraw
// the report.

// minAdmissionWait is how long the ring waits before it evicts a member that cannot
// communicate with a joining node. If the token timeout is longer, the ring waits for the
// token timeout instead.
//
// The wait is needed because a newly connected node does not reach all peers at the same
// moment: the kernel retries address resolution only once a second for each peer. The wait
// covers several retries, because a member that was evicted by mistake would be fenced.
const minAdmissionWait = 3 * time.Second

// A report is the latest connectivity report from a peer. It lists the nodes that the peer cannot hear.
type report struct {
	node messaging.NodeID
	deaf nodeSet
}

// A doubt records that a joining node cannot communicate with some member of the ring. It holds the times at which
// the broken connection was first seen and last seen.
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

// requestReports asks all nodes for fresh connectivity reports. It is called when a joining node is refused because of
// a broken connection. The refusal might be based on an outdated report. For example, the connection might have
// recovered, and the packet with the updated report might have been lost.
func (c *Core) requestReports() {
	if c.now-c.asked < c.cfg.Token && c.asked > 0 {
		return
	}
	c.asked = c.now
	c.broadcastMergeDetect(true)
}

// sendReport broadcasts this node's connectivity report in response to another node's request. It sends at most
// one response per quarter of a token timeout.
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

// brokenPairs finds the pairs of nodes in which at least one node cannot hear the other. The first result is a
// matrix that marks those pairs. The second result is the number of broken connections of each node. In both
// results, a node's index is its position in the given set.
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
// If some connections are broken, tryAdmit picks a fully connected subset of the nodes as the proposed ring. The
// merge happens only if both sides gain from it. For the local side, the proposed ring must include the local node
// and be larger than the local ring. For the joining side, the proposed ring must either be larger than the
// joining ring or include all of its members.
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
	// Remember which of the joining nodes are refused. If the merge would not benefit both rings, all joining nodes are
	// refused. This ring's merge detect packets list the refused nodes, so that those nodes stop trying to join. A
	// refused node cannot always work out the refusal itself, because it might lack some of the connectivity reports.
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

// isAccuserInDoubt reports whether to ignore a JOIN packet for now, because its sender may be
// faulty. For example, node 1 (the accuser) declares nodes 2 and 3 failed, but all other
// members can still hear them. It is then better to exclude node 1 than to lose two healthy
// nodes.
//
// To find out whether the accused members are alive, this node starts a membership
// negotiation. When the accuser repeats its JOIN packet one join interval later, this node
// counts the accused members that have answered:
//
//   - If at most one has answered, this node accepts the JOIN packet.
//   - If two or more have answered, this node keeps ignoring the accuser. The accuser is
//     then excluded when an accused member declares it failed, or when the consensus
//     timeout expires.
//
// This node accepts the accuser's JOIN packet at once if a second member also reports that it cannot hear the accused
// node. The accused node then has to leave the ring in any case. Excluding the accuser as well would only cost the ring
// another node.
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
