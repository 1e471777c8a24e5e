// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// A cluster is the server's state for one cluster.
type cluster struct {
	name    string
	since   time.Duration
	clients []*client // sorted by node
	// winners lists the nodes that were last chosen to get the vote. The decided field is
	// true while that choice is still current.
	winners []uint32
	decided bool
	// granted lists the nodes that were most recently given the vote.
	granted []uint32
	// staleHolders lists the nodes that held the vote when their connection broke. It maps each
	// node ID to the time until which that node may still use the vote.
	staleHolders map[uint32]time.Duration
}

func (k *cluster) byNode(id uint32) *client {
	i := slices.IndexFunc(k.clients, func(cl *client) bool { return cl.node == id })
	if i < 0 {
		return nil
	}
	return k.clients[i]
}

// earliestGrant returns the earliest time at which the server may grant its vote. Until then, a disconnected node might
// still be using a vote that it was granted earlier. A restarted server does not remember its earlier grants, so the
// result also includes a waiting period after the server's start.
func (k *cluster) earliestGrant(c *Core) (until time.Duration) {
	for _, cl := range k.clients {
		until = max(until, c.start+cl.maxSilence())
	}
	for node, t := range k.staleHolders {
		if c.now >= t {
			delete(k.staleHolders, node)
		} else {
			until = max(until, t)
		}
	}
	return until
}

// decide chooses the partition that gets the vote, and withdraws the vote from the other partitions. It makes no
// decision unless the information from the clients is consistent. The result is true if it made a decision.
func (c *Core) decide(k *cluster) (decided bool) {
	if len(k.clients) == 0 {
		return false
	}
	k.decided = false
	if !reportsAgree(k) {
		return false
	}
	parts, ok := contenders(k)
	if !ok {
		return false
	}
	winners := pickWinners(k, parts)
	k.decided = true
	k.winners = winners
	for _, cl := range k.clients {
		if !slices.Contains(winners, cl.node) {
			c.sendVote(cl, qnet.Nack)
		}
	}
	c.grant(k)
	return true
}

// grant sends the vote to the winning nodes. It does so only after every losing
// node has certainly given up the vote.
func (c *Core) grant(k *cluster) {
	if k == nil || !k.decided || c.now < k.earliestGrant(c) {
		return
	}
	for _, cl := range k.clients {
		if cl.sent.holds && !slices.Contains(k.winners, cl.node) {
			return
		}
	}
	k.granted = k.winners
	for _, cl := range k.clients {
		if slices.Contains(k.winners, cl.node) {
			c.sendVote(cl, qnet.Ack)
		}
	}
}

// sendVote sends a vote (such as ACK or NACK) to a client, unless the same vote has already
// been sent for the client's current ring.
func (c *Core) sendVote(cl *client, v qnet.Vote) {
	t := &cl.sent
	if t.vote == v && t.ring == cl.reports.ring && t.seq > 0 {
		return
	}
	*t = sentVote{vote: v, ring: cl.reports.ring, seq: t.seq + 1, pending: true, holds: t.holds || v == qnet.Ack, ever: t.ever}
	cl.lastVote = v
	c.notice(cl, false, "vote given", v.String()+" for ring "+t.ring.String())
	c.emit(&Send{cl.id, &qnet.Message{Type: qnet.VoteInfo, Seq: qnet.Some(t.seq), Ring: qnet.Some(t.ring), Vote: v}})
}

// reportsAgree reports whether the information from the clients is complete and consistent. All clients must have
// sent their node lists. Clients that are in the same partition must agree on the ring ID, the members and the
// configured nodes.
func reportsAgree(k *cluster) bool {
	for _, a := range k.clients {
		if !a.hasReported() {
			return false
		}
		for _, m := range a.reports.members {
			b := k.byNode(m.ID)
			if b != nil && !a.reports.matches(&b.reports) {
				return false
			}
		}
	}
	return true
}

// matches reports whether two clients describe the same ring of the same cluster.
func (r *clientReports) matches(other *clientReports) bool {
	return r.ring == other.ring && sameNodes(r.members, other.members) && sameNodes(r.config, other.config)
}

// contenders returns the partitions that compete for the vote. The boolean result is false if
// their nodelists differ. Two kinds of partitions are left out:
//
//   - Partitions with an outdated nodelist. A nodelist is outdated if it differs from the nodelist of the nodes that
//     last got the vote. The comparison is made only while one of those nodes is connected. This rule keeps a node that
//     was removed from the cluster from getting the vote or blocking other nodes.
//   - With ffsplit, partitions that have fewer than half of the configured nodes.
func contenders(k *cluster) (parts []*partition, ok bool) {
	parts = partitions(k)
	active := slices.DeleteFunc(slices.Clone(parts), func(p *partition) bool { return !p.overlaps(k.granted) })
	parts = slices.DeleteFunc(parts, func(p *partition) bool {
		isMinority := k.clients[0].algorithm == qnet.FFSplit && 2*len(p.members) < len(p.nodelist())
		return isMinority || len(active) > 0 && !slices.ContainsFunc(active, p.hasSameNodelist)
	})
	return parts, !slices.ContainsFunc(parts, func(p *partition) bool { return !p.hasSameNodelist(parts[0]) })
}

// nodelist returns the cluster's configured nodes, as reported by the first client in the partition.
func (p *partition) nodelist() []qnet.Node { return p.clients[0].reports.config }

func (p *partition) hasSameNodelist(other *partition) bool {
	return sameNodes(p.nodelist(), other.nodelist())
}

func sameNodes(a, b []qnet.Node) bool {
	within := func(x, y []qnet.Node) bool {
		return !slices.ContainsFunc(x, func(n qnet.Node) bool { return !has(y, n.ID) })
	}
	return within(a, b) && within(b, a)
}

func has(nodes []qnet.Node, id uint32) bool {
	return slices.ContainsFunc(nodes, func(n qnet.Node) bool { return n.ID == id })
}

// A partition is a group of nodes that form one ring, according to the membership report of at least one client.
type partition struct {
	ring    qnet.RingID
	members []qnet.Node
	clients []*client
	score   int // number of clients, +1 for each that passes its heuristics, -1 for each that fails
}

func partitions(k *cluster) (out []*partition) {
	for _, cl := range k.clients {
		i := slices.IndexFunc(out, func(p *partition) bool { return p.ring == cl.reports.ring && has(p.members, cl.node) })
		if i < 0 {
			i = len(out)
			out = append(out, &partition{ring: cl.reports.ring, members: cl.reports.members})
		}
		p := out[i]
		p.clients = append(p.clients, cl)
		p.score++
		switch cl.reports.heuristics {
		case qnet.Pass:
			p.score++
		case qnet.Fail:
			p.score--
		}
	}
	return out
}

func (p *partition) nodes() (out []uint32) {
	for _, n := range p.members {
		out = append(out, n.ID)
	}
	return out
}

// pickWinners returns the winning nodes according to the cluster's algorithm, or nil if none
// win.
func pickWinners(k *cluster, parts []*partition) []uint32 {
	if len(parts) == 0 {
		return nil
	}
	var best *partition
	switch k.clients[0].algorithm {
	case qnet.Test:
		var all []uint32
		for _, p := range parts {
			all = append(all, p.nodes()...)
		}
		return all
	case qnet.FFSplit:
		best = ffsplit(k, parts)
	case qnet.LMS, qnet.TwoNodeLMS:
		best = lastManStanding(k, parts)
	}
	if best == nil {
		return nil
	}
	return best.nodes()
}

// ffsplit implements the fifty-fifty split algorithm. A partition with more than half of the nodes always wins,
// and a partition with fewer than half never wins. Between two equal halves, the half with the better heuristics
// score wins. If the scores are equal, the half with more connected clients wins. If those numbers are equal too,
// the tie breakers decide.
func ffsplit(k *cluster, parts []*partition) *partition {
	configured := len(parts[0].nodelist())
	var halves []*partition
	for _, p := range parts {
		switch n := 2 * len(p.members); {
		case n > configured:
			return p
		case n == configured:
			halves = append(halves, p)
		}
	}
	halves = highestBy(halves, func(p *partition) int { return p.score })
	halves = highestBy(halves, func(p *partition) int { return len(p.clients) })
	if !slices.ContainsFunc(k.clients, func(cl *client) bool { return !cl.keep }) {
		halves = highestBy(halves, func(p *partition) int { return boolToInt(p.overlaps(k.granted)) })
	}
	return breakTie(halves, tieNode(k.clients[0].tie, parts[0].nodelist()))
}

// lastManStanding implements the last-man-standing algorithm. It chooses the partition with the
// best score, even if that partition is a single node. The score is based on the number of clients
// and their heuristics results. A partition of newly connected nodes never takes the vote from
// another partition.
func lastManStanding(k *cluster, parts []*partition) *partition {
	if slices.ContainsFunc(parts, (*partition).hasVote) {
		parts = slices.DeleteFunc(parts, func(p *partition) bool { return !p.hasVote() && p.isAllNew() })
	}
	for _, p := range parts {
		for _, cl := range p.clients {
			cl.sent.ever = true
		}
	}
	parts = highestBy(parts, func(p *partition) int { return p.score })
	parts = highestBy(parts, func(p *partition) int { return len(p.clients) })
	var connected []qnet.Node
	for _, cl := range k.clients {
		connected = append(connected, qnet.Node{ID: cl.node})
	}
	return breakTie(parts, tieNode(k.clients[0].tie, connected))
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// overlaps reports whether any client in the partition is one of the given nodes.
func (p *partition) overlaps(nodes []uint32) bool {
	return slices.ContainsFunc(p.clients, func(cl *client) bool { return slices.Contains(nodes, cl.node) })
}

// hasVote reports whether a client of the partition has the vote.
func (p *partition) hasVote() bool {
	return slices.ContainsFunc(p.clients, func(cl *client) bool { return cl.sent.vote == qnet.Ack })
}

// isAllNew reports whether all clients in the partition are newly connected. A client is new until
// the server has included it in a decision about the vote.
func (p *partition) isAllNew() bool {
	return !slices.ContainsFunc(p.clients, func(cl *client) bool { return cl.sent.ever })
}

// highestBy calls a function to rate each partition, and returns all partitions that have the
// highest rating.
func highestBy(parts []*partition, value func(*partition) int) (out []*partition) {
	for _, p := range parts {
		switch {
		case len(out) == 0 || value(p) > value(out[0]):
			out = []*partition{p}
		case value(p) == value(out[0]):
			out = append(out, p)
		}
	}
	return out
}

// breakTie returns the partition that contains the tie breaker node. If none of the given partitions contains that
// node, breakTie returns the partition that has the client with the lowest node ID.
func breakTie(parts []*partition, tie uint32) *partition {
	for _, p := range parts {
		if has(p.members, tie) {
			return p
		}
	}
	if len(parts) > 0 {
		return parts[0]
	}
	return nil
}

func tieNode(t qnet.TieBreaker, among []qnet.Node) uint32 {
	var ids []uint32
	for _, n := range among {
		ids = append(ids, n.ID)
	}
	switch {
	case t.Mode == qnet.ByID:
		return t.Node
	case len(ids) == 0:
		return 0
	case t.Mode == qnet.Highest:
		return slices.Max(ids)
	}
	return slices.Min(ids)
}
