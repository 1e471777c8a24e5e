// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
)

// restartGrace is the minimum time that a ring waits for a crashed messaging daemon to restart.
const restartGrace = 1100 * time.Millisecond

// A network models the guarantees of the Totem protocol, not the protocol itself. A ring delivers
// messages in order as long as all its members can reach each other. Otherwise the ring stalls, and
// each side forms a new ring when its own timeout expires.
type network struct {
	w       *world
	seq     uint64 // the sequence number of the last ring
	clients uint64 // the last client number
	periods uint64 // the number of the last silence
	forming []*pendingRing
}

// A ring is a set of messaging daemons that agree on the order of messages. Each membership change creates a new
// ring.
type ring struct {
	id          messaging.RingID
	members     []*bus
	formedAt    time.Duration
	stalled     bool
	isDissolved bool                      // a member has moved on to another ring, so this one never resumes
	since       time.Duration             // when the ring stalled
	unused      map[messaging.NodeID]bool // see [messaging.Node.Unused]
}

// A pendingRing is a ring that will be installed unless the network changes first.
type pendingRing struct {
	members []*bus
	id      messaging.RingID // zero unless the ring is waiting for the quorum device
}

// The bus type simulates a messaging daemon.
type bus struct {
	*process
	ring        *ring    // nil until the daemon has formed its first ring
	waiting     []func() // the messages to deliver when the ring works again
	groups      [groups]*member
	sawAll      bool   // the daemon has been in a ring with all nodes; two_node needs that for quorum
	left        bool   // the daemon has announced that it is stopping
	voter       *voter // nil without a quorum device
	silences    []*silence
	watchers    []func(messaging.QuorumView)
	joinedRings map[messaging.NodeID]uint64 // for each member of the ring; see [messaging.Node.JoinedRing]
}

func startBus(p *process) *bus {
	b := &bus{process: p}
	if p.w.cfg.hasArbiter() {
		b.voter = startVoter(b)
	}
	p.onExit(func() {
		b.left = p.m.on && !p.m.enabled
		p.w.network.updateRings()
	})
	p.after(p.w.randomBetween(time.Millisecond, 30*time.Millisecond), func() {
		p.w.network.install(&pendingRing{members: []*bus{b}})
		p.w.network.updateRings()
	})
	return b
}

// isWorking reports whether the daemon is in a ring that can currently deliver messages.
func (b *bus) isWorking() bool { return b != nil && b.running() && b.ring != nil && !b.ring.stalled }

// deliverInOrder runs f as the next event in the ring's total order. If the ring is stalled, f is
// queued.
func (b *bus) deliverInOrder(f func()) {
	if b.isWorking() && len(b.waiting) == 0 {
		f()
		return
	}
	b.waiting = append(b.waiting, f)
}

func (b *bus) flush() {
	waiting := b.waiting
	b.waiting = nil
	for _, f := range waiting {
		f()
	}
}

// view returns the daemon's latest view of the membership and the votes.
func (b *bus) view() messaging.QuorumView {
	v := messaging.QuorumView{Ring: b.ring.id, Self: b.m.id}
	for _, m := range b.w.nodes {
		member := slices.ContainsFunc(b.ring.members, func(o *bus) bool { return o.m == m })
		if !member && !m.configured {
			continue
		}
		v.Nodes = append(v.Nodes, messaging.Node{
			ID: m.id, Name: m.name, Votes: 1, Member: member, JoinedRing: b.joinedRings[m.id],
			Unused: b.ring.unused[m.id],
		})
		v.ExpectedVotes++
		if member {
			v.TotalVotes++
		}
	}
	v.Quorum, v.Quorate = v.ExpectedVotes/2+1, b.quorate()
	if b.w.cfg.line.has("auto-tie-breaker") {
		v.Flags = []string{"AutoTieBreaker"}
	}
	if b.voter != nil {
		v.ExpectedVotes, v.DeviceVotes, v.Flags = v.ExpectedVotes+1, 1, []string{"Qdevice"}
		v.Quorum, v.TotalVotes = v.ExpectedVotes/2+1, v.TotalVotes+uint32(b.deviceVotes()) //nolint:gosec // 0 or 1
	}
	if b.w.cfg.twoNode() {
		v.Quorum, v.WaitForAll, v.Flags = 1, !b.sawAll, []string{"2Node", "WaitForAll"}
	}
	return v
}

func (b *bus) quorate() bool {
	if b.ring == nil {
		return false
	}
	if b.w.cfg.twoNode() {
		return b.sawAll
	}
	if b.voter != nil {
		return len(b.ring.members)+b.deviceVotes() >= b.w.quorumWithArbiter()
	}
	return b.w.isMajority(len(b.ring.members)) || b.winsTie()
}

// winsTie reports whether auto_tie_breaker gives quorum to the daemon's ring. For that, the ring must contain
// exactly half of the configured nodes, including the first configured node.
func (b *bus) winsTie() bool {
	configured := slices.DeleteFunc(slices.Clone(b.w.nodes), func(m *machine) bool { return !m.configured })
	return b.w.cfg.line.has("auto-tie-breaker") && 2*len(b.ring.members) == len(configured) &&
		slices.ContainsFunc(b.ring.members, func(o *bus) bool { return o.m == configured[0] })
}

// updateRings stalls, resumes and replaces rings after a change of processes or connectivity.
func (n *network) updateRings() {
	var sides [][]*bus
	for _, m := range n.w.nodes {
		b := m.bus
		if b == nil || !b.running() || b.ring == nil {
			continue
		}
		i := slices.IndexFunc(sides, func(side []*bus) bool { return side[0].m.side == m.side })
		if i < 0 {
			i = len(sides)
			sides = append(sides, nil)
		}
		sides[i] = append(sides[i], b)
	}
	for _, m := range n.w.nodes {
		if m.bus != nil && m.bus.ring != nil {
			n.stallOrResume(m.bus.ring)
			m.bus.updateSilences()
		}
	}
	before := n.forming
	n.forming = nil
	for _, side := range sides {
		if r := side[0].ring; !r.stalled && len(r.members) == len(side) {
			continue
		}
		if i := slices.IndexFunc(before, func(f *pendingRing) bool { return slices.Equal(f.members, side) }); i >= 0 {
			n.forming = append(n.forming, before[i])
			continue
		}
		n.scheduleRing(side)
	}
}

func (n *network) stallOrResume(r *ring) {
	broken := r.isDissolved || slices.ContainsFunc(r.members, func(b *bus) bool {
		return !b.running() || b.ring != r || b.m.side != r.members[0].m.side
	})
	switch {
	case broken && !r.stalled:
		r.stalled, r.since = true, n.w.now
	case !broken && r.stalled:
		r.stalled = false
		for _, b := range r.members {
			b.flush()
		}
	}
}

// scheduleRing schedules the installation of a new ring for one side of a partition. The ring is installed once
// the daemons on that side have declared all missing nodes lost.
func (n *network) scheduleRing(side []*bus) {
	at := n.w.now + n.w.randomBetween(10*time.Millisecond, 300*time.Millisecond)
	var seen *ring
	for _, b := range side {
		if b.ring == seen {
			continue
		}
		seen = b.ring
		for _, missing := range b.ring.members {
			if !slices.ContainsFunc(side, func(o *bus) bool { return o.m == missing.m }) {
				at = max(at, b.ring.since+n.timeToNotice(b, missing))
			}
		}
	}
	f := &pendingRing{members: side}
	n.forming = append(n.forming, f)
	n.installAt(at, f)
}

// installAt installs a pending ring at the given time, unless it is obsolete or already installed by then.
func (n *network) installAt(at time.Duration, f *pendingRing) {
	n.w.schedule(at, nil, func() {
		if slices.Contains(n.forming, f) && !n.holdForVote(f) {
			n.install(f)
			n.updateRings()
		}
	})
}

// timeToNotice returns how long a daemon takes to declare a member of its ring lost.
func (n *network) timeToNotice(b, missing *bus) time.Duration {
	token := n.w.cfg.token
	switch {
	// The node can receive but not send. It keeps trying to form a ring with the nodes whose packets it receives, so it
	// takes longer to notice the loss.
	case b.m.side != 0 && b.m.receivesPackets:
		return n.w.randomBetween(4*token, token*9/2)
	case b.m.side == missing.m.side && missing.left:
		return 0
	case b.m.side == missing.m.side && missing.dead && missing.m.on:
		// The missing daemon has crashed, but systemd keeps its port open. The peers therefore give the daemon
		// time to restart before they declare it lost.
		return n.w.randomBetween(restartGrace, max(restartGrace, token))
	}
	return n.w.randomBetween(token, token*5/4)
}

func (n *network) newRingID(members []*bus) messaging.RingID {
	n.seq += 4
	return messaging.RingID{Rep: members[0].m.id, Seq: n.seq}
}

// install makes the daemons members of a new ring.
func (n *network) install(f *pendingRing) {
	id, members := f.id, f.members
	if id.Seq == 0 {
		id = n.newRingID(members)
	}
	n.forming = slices.DeleteFunc(n.forming, func(o *pendingRing) bool { return o == f })
	r := &ring{id: id, members: members, formedAt: n.w.now}
	previous := map[*bus]*ring{}
	r.unused = map[messaging.NodeID]bool{}
	for _, b := range members {
		previous[b] = b.ring
		r.unused[b.m.id] = b.m.controllerBoot != b.m.bootID()
	}
	n.w.onRingFormed(r, previous)
	for _, b := range members {
		b.noteJoins(r, previous)
		b.ring = r
		b.sawAll = b.sawAll || len(members) == 2
		n.w.logf(b.m, "ring %v has %d members", r.id, len(members))
		if v := b.voter; v != nil {
			v.isCast = v.last.Cast && v.last.Ring == arbiterRingID(id)
			v.report(id, members)
		}
	}
	for g := range groups {
		r.announce(g, previous, nil)
	}
	for _, b := range members {
		b.publishView()
		b.flush()
	}
}

// noteJoins records which members of a new ring do not come from the daemon's previous ring.
func (b *bus) noteJoins(r *ring, previous map[*bus]*ring) {
	joined := map[messaging.NodeID]uint64{}
	for _, o := range r.members {
		joined[o.m.id] = r.id.Seq
		if previous[o] != nil && previous[o] == previous[b] {
			joined[o.m.id] = b.joinedRings[o.m.id]
		}
	}
	b.joinedRings = joined
}

// watch sends the current quorum view to a client, followed by every later view.
func (b *bus) watch(client *process, f func(messaging.QuorumView)) {
	send := func(v messaging.QuorumView) {
		client.post(quorumStream, func() { f(v) })
	}
	// Drop the callback when the client exits. Otherwise, a crash loop would keep all of its dead clients in memory.
	client.onExit(func() { f = nil })
	b.watchers = append(b.watchers, send)
	if b.ring != nil {
		send(b.view())
	}
}

func (b *bus) publishView() {
	if b.ring == nil {
		return
	}
	for _, send := range b.watchers {
		send(b.view())
	}
}
