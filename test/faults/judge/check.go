// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// maxFindings limits the number of violations that Check reports.
const maxFindings = 20

// Check returns a description of each violation in the recordings.
func Check(recs []Recording) []string {
	c := &checker{recs: recs}
	c.eachMembership(c.checkIntegrity)
	c.eachMembership(c.checkMembership)
	c.checkAccepted()
	c.checkTotalOrder()
	c.checkVirtualSynchrony()
	c.checkRings()
	c.checkQuorum()
	return c.findings
}

type checker struct {
	recs     []Recording
	findings []string
}

func (c *checker) report(format string, args ...any) {
	if len(c.findings) < maxFindings {
		c.findings = append(c.findings, fmt.Sprintf(format, args...))
	}
}

func (c *checker) eachMembership(check func(node messaging.NodeID, s *Membership)) {
	for i := range c.recs {
		for j := range c.recs[i].Memberships {
			check(c.recs[i].Node, &c.recs[i].Memberships[j])
		}
	}
}

// checkIntegrity checks that each message is delivered intact and exactly once. As long as a sender
// is a member, its messages must arrive in order and without gaps.
func (c *checker) checkIntegrity(node messaging.NodeID, s *Membership) {
	last := map[messaging.MemberID]uint64{}
	for _, e := range s.Events {
		if e.Change != nil {
			for _, l := range e.Change.Left {
				delete(last, l.Member)
			}
			continue
		}
		m := e.Message
		if m.Broken != "" {
			c.report("E9 node %d: message %d from %v is corrupt: %s", node, m.Seq, m.From, m.Broken)
		}
		if before, seen := last[m.From]; seen && m.Seq != before+1 {
			c.report("E1/E3 node %d: message %d from %v follows message %d", node, m.Seq, m.From, before)
		}
		last[m.From] = m.Seq
	}
}

// checkMembership checks that each configuration change is consistent with the previous change,
// and that every sender is a member.
func (c *checker) checkMembership(node messaging.NodeID, s *Membership) {
	var now map[messaging.MemberID]bool
	for i, e := range s.Events {
		if e.Change == nil {
			if now == nil {
				c.report("E8 node %d: a message was delivered before the first configuration change", node)
			} else if !now[e.Message.From] {
				c.report("E8 node %d: a message from %v, which is not a member", node, e.Message.From)
			}
			continue
		}
		next := map[messaging.MemberID]bool{}
		for _, m := range e.Change.Members {
			next[m] = true
		}
		if !next[s.Self] {
			c.report("E8 node %d: a configuration change does not include the local member", node)
		}
		if i > 0 && now != nil {
			for _, l := range e.Change.Left {
				delete(now, l.Member)
			}
			for _, j := range e.Change.Joined {
				now[j.Member] = true
			}
			if !maps.Equal(now, next) {
				c.report("E8 node %d: the change %v/%v does not lead to %v", node, e.Change.Left, e.Change.Joined, e.Change.Members)
			}
		}
		now = next
	}
}

// checkAccepted checks that every delivered message was really sent. It also checks self-delivery:
// if the daemon accepted a message and the sender is still a member, the sender must have received
// that message.
func (c *checker) checkAccepted() {
	sent := map[messaging.MemberID]uint64{}
	c.eachMembership(func(_ messaging.NodeID, s *Membership) { sent[s.Self] = s.Accepted })
	c.eachMembership(func(node messaging.NodeID, s *Membership) {
		own := uint64(0)
		for _, e := range s.Events {
			if e.Change != nil {
				continue
			}
			// Allow the sender's count of accepted messages to be too low by one, because a message can be
			// delivered before its Multicast call returns.
			if n, known := sent[e.Message.From]; !known || e.Message.Seq == 0 || e.Message.Seq > n+1 {
				c.report("E1 node %d: message %d from %v was never sent (%d were sent)", node, e.Message.Seq, e.Message.From, n)
			}
			if e.Message.From == s.Self {
				own = e.Message.Seq
			}
		}
		if s.Ended == nil && own < s.Accepted {
			c.report("E2 node %d: its own message %d was accepted, but the last one delivered is %d", node, s.Accepted, own)
		}
	})
}

type messageKey struct {
	from messaging.MemberID
	seq  uint64
}

// checkTotalOrder checks that any two members deliver their common messages in the same
// order.
func (c *checker) checkTotalOrder() {
	type history struct {
		node  messaging.NodeID
		order []messageKey
		at    map[messageKey]int
	}
	var all []history
	c.eachMembership(func(node messaging.NodeID, s *Membership) {
		h := history{node: node, at: map[messageKey]int{}}
		for _, e := range s.Events {
			if e.Change == nil {
				k := messageKey{e.Message.From, e.Message.Seq}
				if _, twice := h.at[k]; twice {
					c.report("E1 node %d: message %d from %v was delivered twice", node, k.seq, k.from)
				}
				h.at[k] = len(h.order)
				h.order = append(h.order, k)
			}
		}
		all = append(all, h)
	})
	for i, a := range all {
		for _, b := range all[i+1:] {
			last := -1
			for _, k := range a.order {
				at, both := b.at[k]
				if both && at < last {
					c.report("E4 nodes %d and %d: message %d from %v was delivered in a different order",
						a.node, b.node, k.seq, k.from)
					break
				}
				if both {
					last = at
				}
			}
		}
	}
}

// checkVirtualSynchrony checks that members agree on the messages in each configuration. If two
// members both go from configuration A to configuration B, they must deliver the same messages in
// between.
func (c *checker) checkVirtualSynchrony() {
	type period struct {
		node     messaging.NodeID
		messages []messageKey
	}
	seen := map[string]period{}
	c.eachMembership(func(node messaging.NodeID, s *Membership) {
		var from string
		var now []messageKey
		for _, e := range s.Events {
			if e.Change == nil {
				now = append(now, messageKey{e.Message.From, e.Message.Seq})
				continue
			}
			to := fmt.Sprint(e.Change.Ring, e.Change.Members)
			if from != "" {
				key := from + " then " + to
				if other, ok := seen[key]; !ok {
					seen[key] = period{node, now}
				} else if !slices.Equal(other.messages, now) {
					c.report("E5 nodes %d and %d: in the interval %s they delivered different messages (%d and %d)",
						other.node, node, key, len(other.messages), len(now))
				}
			}
			from, now = to, nil
		}
	})
}

// checkRings checks that a node's ring sequence number never decreases, even across restarts.
// It also checks that all nodes agree on the members of each ring.
func (c *checker) checkRings() {
	lists := map[messaging.RingID]string{}
	for _, r := range c.recs {
		last := uint64(0)
		for _, v := range r.Views {
			if v.Gone || v.Ring.Seq == 0 {
				continue
			}
			if v.Ring.Seq < last {
				c.report("E7 node %d: ring %v follows sequence number %x", r.Node, v.Ring, last)
			}
			last = v.Ring.Seq
			list := fmt.Sprint(Members(v.QuorumView))
			if before, ok := lists[v.Ring]; ok && before != list {
				c.report("E7 ring %v has two member lists, %s and %s", v.Ring, before, list)
			}
			lists[v.Ring] = list
		}
	}
}

// Members returns the IDs of the members in a view.
func Members(v messaging.QuorumView) []messaging.NodeID {
	var out []messaging.NodeID
	for _, n := range v.Nodes {
		if n.Member {
			out = append(out, n.ID)
		}
	}
	return out
}

// A Reign is a period during which a node considered its partition quorate.
type Reign struct {
	Node     messaging.NodeID
	Ring     messaging.RingID
	Members  []messaging.NodeID
	From, To time.Time
}

// Reigns returns the periods during which each node had quorum, sorted by start time. If a node
// still has quorum, its last period ends now.
func Reigns(recs []Recording) []Reign {
	var out []Reign
	for _, r := range recs {
		for i, v := range r.Views {
			if v.Gone || !v.Quorate {
				continue
			}
			end := time.Now()
			if i+1 < len(r.Views) {
				end = r.Views[i+1].At
			}
			out = append(out, Reign{Node: r.Node, Ring: v.Ring, Members: Members(v.QuorumView), From: v.At, To: end})
		}
	}
	slices.SortFunc(out, func(a, b Reign) int { return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Node, b.Node)) })
	return out
}

// checkQuorum checks that two disjoint partitions are never quorate at the same time.
func (c *checker) checkQuorum() {
	all := Reigns(c.recs)
	for i, a := range all {
		for _, b := range all[i+1:] {
			if b.From.Before(a.To) && disjoint(a.Members, b.Members) {
				c.report("S4 %v (node %d) and %v (node %d) were both quorate for %v",
					a.Members, a.Node, b.Members, b.Node, minTime(a.To, b.To).Sub(b.From))
			}
		}
	}
}

func disjoint(a, b []messaging.NodeID) bool {
	return !slices.ContainsFunc(a, func(n messaging.NodeID) bool { return slices.Contains(b, n) })
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// Rings returns the rings that a node has belonged to from the given time on. The first is the ring that was
// current at that time.
func (r Recording) Rings(since time.Time) []messaging.RingID {
	var out []messaging.RingID
	for i, v := range r.Views {
		current := i+1 == len(r.Views) || r.Views[i+1].At.After(since)
		if !v.Gone && v.Ring.Seq != 0 && current && (len(out) == 0 || out[len(out)-1] != v.Ring) {
			out = append(out, v.Ring)
		}
	}
	return out
}
