// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/messaging"
)

func (c *cluster) view(n *simNode) messaging.QuorumView {
	v := messaging.QuorumView{Ring: messaging.RingID{Rep: 1, Seq: c.ring}, Self: n.id}
	for _, o := range c.nodes {
		member := o.up && c.part[o.i] == c.part[n.i]
		if member {
			v.TotalVotes++
		}
		v.Nodes = append(v.Nodes, messaging.Node{
			ID: o.id, Name: o.name, Votes: 1, Member: member, JoinedRing: n.ringMates[o.i].joinedRing,
			Unused: member && o.unusedGen == o.gen,
		})
	}
	v.ExpectedVotes, v.Quorum = uint32(len(c.nodes)), uint32(len(c.nodes)/2+1)
	if c.twoNode {
		v.Quorum, v.Flags = 1, []string{"2Node"}
	}
	v.Quorate = v.TotalVotes >= v.Quorum
	if c.editView != nil {
		c.editView(&v)
	}
	return v
}

// A ringMate is one boot of a node that shares a ring with another node.
type ringMate struct {
	gen        int
	joinedRing uint64
}

// noteRingMates records which members of a node's new ring were absent from its previous ring, or have rebooted since.
func (c *cluster) noteRingMates(n *simNode) {
	mates := map[int]ringMate{}
	for _, o := range c.nodes {
		if !o.up || c.part[o.i] != c.part[n.i] {
			continue
		}
		mates[o.i] = ringMate{o.gen, c.ring}
		if was, ok := n.ringMates[o.i]; ok && was.gen == o.gen {
			mates[o.i] = was
		}
	}
	n.ringMates = mates
}

// membership delivers the quorum views and configuration changes for the current rings to all nodes.
func (c *cluster) membership() {
	if c.ringWaits {
		c.postponed = append(c.postponed, c.membership)
		return
	}
	c.ring++
	c.missed = false
	for _, n := range c.nodes {
		if !n.up || n.noBus {
			continue
		}
		c.noteRingMates(n)
		v := c.view(n)
		n.deliverLater("quorum", c.jitter(3*time.Millisecond), step.Quorum{View: v})
	}
	for _, p := range c.partitions() {
		c.groupChange(nil, p)
	}
}

func (c *cluster) partitions() []int {
	var list []int
	for i := range c.nodes {
		list = append(list, c.part[i])
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// groupChange delivers a configuration change to the controllers of a partition. The joined and left members are
// computed for each controller separately.
func (c *cluster) groupChange(left []messaging.MemberChange, part int) {
	if c.ringWaits {
		c.postponed = append(c.postponed, func() { c.groupChange(left, part) })
		return
	}
	var members []messaging.MemberID
	for _, n := range c.nodes {
		if n.inGroup && c.part[n.i] == part {
			members = append(members, n.member)
		}
	}
	ring := messaging.RingID{Rep: 1, Seq: c.ring}
	for _, n := range c.nodes {
		if !n.inGroup || c.part[n.i] != part {
			continue
		}
		cc := &messaging.ConfigChange{Ring: ring, Members: members}
		for _, m := range members {
			if !slices.Contains(n.known(), m) {
				cc.Joined = append(cc.Joined, messaging.MemberChange{Member: m, Reason: messaging.ReasonJoin})
			}
		}
		for _, m := range n.known() {
			if !slices.Contains(members, m) {
				ch := messaging.MemberChange{Member: m, Reason: messaging.ReasonNodeDown}
				for _, l := range left {
					if l.Member == m {
						ch = l
					}
				}
				cc.Left = append(cc.Left, ch)
			}
		}
		n.setKnown(members)
		if len(cc.Joined)+len(cc.Left) > 0 {
			n.deliverLater("group", c.jitter(3*time.Millisecond), step.ConfigChange{Change: cc})
		}
	}
}

func (n *simNode) known() []messaging.MemberID     { return n.knows }
func (n *simNode) setKnown(m []messaging.MemberID) { n.knows = slices.Clone(m) }

func (c *cluster) send(n *simNode, m *wire.Message) {
	b, err := wire.Encode(m)
	if err != nil {
		c.t.Fatal(err)
	}
	from := n.member
	for _, o := range c.nodes {
		c.missed = c.missed || o.inGroup && c.part[o.i] != c.part[n.i] && slices.Contains(o.known(), from)
		if o.inGroup && c.part[o.i] == c.part[n.i] {
			msg, err := wire.Decode(b)
			if err != nil {
				c.t.Fatal(err)
			}
			if c.dropMessage != nil && c.dropMessage(n, o, msg) {
				continue
			}
			o.deliverLater("group", c.jitter(2*time.Millisecond), step.Message{From: from, Msg: msg})
		}
	}
}

// split divides the cluster into partitions, which last until the test calls the method heal. The argument maps
// the index of a node to the number of its partition.
func (c *cluster) split(part map[int]int) {
	c.tracef("partition %v", part)
	c.reportMissedMessages()
	for _, n := range c.nodes {
		c.noteFencingCause(n.name)
	}
	c.part = part
	if len(c.remotes) > 0 {
		c.writesBlockedUntil = c.now + time.Second + 5*time.Millisecond
	}
	c.after(time.Second, c.membership)
}

func (c *cluster) heal() {
	c.tracef("heal")
	c.reportMissedMessages()
	c.part = map[int]int{}
	// All nodes adopt the CIB that has the highest version. A controller can receive that CIB either before or
	// after the process groups merge.
	var best *simNode
	for _, n := range c.nodes {
		if n.up && (best == nil || operation.VersionOf(best.root).Compare(operation.VersionOf(n.root)) < 0) {
			best = n
		}
	}
	for _, n := range c.nodes {
		if n.up && n != best {
			n.root, n.table = best.root, best.table
			root := n.root
			n.deliverLater("cib", c.jitter(12*time.Millisecond), step.CIBSnapshot{Root: root, Version: operation.VersionOf(root)})
		}
	}
	c.resumeRing()
	c.membership()
}

func (c *cluster) resumeRing() {
	postponed := c.postponed
	c.ringWaits, c.postponed = false, nil
	for _, f := range postponed {
		f()
	}
}

// reportMissedMessages delivers a membership change if any member has missed a message. This imitates a real ring,
// in which a lost message is always followed by a membership change. Call reportMissedMessages before changing the
// partitions.
func (c *cluster) reportMissedMessages() {
	if c.missed {
		c.membership()
	}
}
