// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/qnetd"
)

// This file simulates a quorum device with one vote. The arbitration server and its clients are the code of the packages
// messaging/qnetd and messaging/qdevice. Their connections and the counting of votes are models.

// These are the default timeouts of a quorum device.
const (
	arbiterHeartbeat = 2 * time.Second
	arbiterConnect   = 8 * time.Second
	arbiterSync      = 30 * time.Second // how long a new ring waits for a vote that it needs
	arbiterFailover  = 3 * time.Second  // how long a healthy server may take to move its vote
)

// An arbiter is one run of the arbitration server.
type arbiter struct {
	*process
	core   *qnetd.Core
	links  []*arbiterLink // indexed by the client's number
	tickAt time.Duration
}

// An arbiterLink is a connection to the server. It delivers nothing after it has lost a message.
type arbiterLink struct {
	server   *arbiter
	client   *voter
	id       qnetd.Client
	isBroken bool
}

// A voter is the arbitration client of a messaging daemon.
type voter struct {
	bus    *bus
	core   *qdevice.Core
	link   *arbiterLink
	tickAt time.Duration
	last   qdevice.Vote // the latest vote, which may be for a ring that is not installed yet
	isCast bool         // the installed ring has the vote
}

func (c *config) hasArbiter() bool { return c.line.has("qdevice") }

func (w *world) startArbiter() {
	w.arbiter = &arbiter{process: &process{w: w}, core: qnetd.New(qnetd.Config{TLS: qnet.TLSUnsupported, KeepActive: true}, w.now)}
}

// killArbiter stops the server for a time.
func (w *world) killArbiter(l Line) {
	if a := w.arbiter; a != nil && a.alive() {
		a.exit()
		for _, link := range a.links {
			link.toClient(&qdevice.Disconnected{Reason: "the server has stopped"})
		}
		w.afterFault(length(l), w.startArbiter)
	}
}

// cutArbiter drops the packets between some nodes and the server for a time.
func (w *world) cutArbiter(l Line) {
	for _, m := range w.pickAll(l.text("node", "dc")) {
		m.arbiterCutUntil = max(m.arbiterCutUntil, w.now+length(l))
	}
	w.afterFault(length(l), func() {})
}

func (l *arbiterLink) carries() bool {
	m := l.client.bus.m
	l.isBroken = l.isBroken || !m.on || m.w.now < m.arbiterCutUntil
	return !l.isBroken
}

func (l *arbiterLink) toServer(ev qnetd.Event) {
	if l.carries() {
		l.server.post(requestStream, func() { l.server.step(ev) })
	}
}

func (l *arbiterLink) toClient(ev qdevice.Event) {
	if v := l.client; l.carries() {
		v.bus.post(answerStream, func() {
			if v.link == l {
				v.step(ev)
			}
		})
	}
}

func (a *arbiter) step(ev qnetd.Event) {
	for _, action := range a.core.Step(a.w.now, ev) {
		switch action := action.(type) {
		case *qnetd.Send:
			a.links[action.Client].toClient(&qdevice.Received{Message: action.Message})
		case *qnetd.Close:
			a.links[action.Client].toClient(&qdevice.Disconnected{Reason: action.Reason})
		case *qnetd.Notice:
			a.w.logf(nil, "qnetd: %s: node%d, %s", action.Text, action.Node, action.Detail)
		default:
			panic(unmodeled(action))
		}
	}
	if at, ok := a.core.Deadline(); ok {
		a.wakeAt(at, &a.tickAt, func() { a.step(&qnetd.Ticked{}) })
	}
}

// wakeAt runs f at the given time, unless a later call with the same variable has set another time.
func (p *process) wakeAt(at time.Duration, due *time.Duration, f func()) {
	if at == *due {
		return
	}
	*due = at
	p.after(at-p.w.now, func() {
		if *due == at {
			*due = 0
			f()
		}
	})
}

func startVoter(b *bus) *voter {
	cfg := qdevice.Config{
		Node: uint32(b.m.id), Cluster: "stack", Algorithm: qnet.FFSplit, TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest},
		KeepActive: true, TLS: qnet.TLSUnsupported, Connect: arbiterConnect, Heartbeat: arbiterHeartbeat,
	}
	for _, m := range b.w.nodes {
		cfg.Nodes = append(cfg.Nodes, uint32(m.id))
	}
	v := &voter{bus: b, core: qdevice.New(cfg)}
	b.onExit(v.hangUp)
	return v
}

func (v *voter) step(ev qdevice.Event) {
	b := v.bus
	for _, action := range v.core.Step(b.w.now, ev) {
		switch action := action.(type) {
		case *qdevice.Dial:
			v.dial()
		case *qdevice.Send:
			v.link.toServer(&qnetd.Received{Client: v.link.id, Message: action.Message})
		case *qdevice.HangUp:
			v.hangUp()
		case *qdevice.Vote:
			v.onVote(*action)
		case *qdevice.Notice:
			b.w.logf(b.m, "qdevice: %s %v", action.Text, action.Args)
		default:
			panic(unmodeled(action))
		}
	}
	if at, ok := v.core.Deadline(); ok {
		b.wakeAt(at, &v.tickAt, func() { v.step(&qdevice.Ticked{}) })
	}
}

func (v *voter) dial() {
	a := v.bus.w.arbiter
	v.link = &arbiterLink{server: a, client: v, id: qnetd.Client(len(a.links))}
	if !a.alive() {
		v.link.toClient(&qdevice.Disconnected{Reason: "connection refused"})
		return
	}
	a.links = append(a.links, v.link)
	v.link.toServer(&qnetd.Opened{Client: v.link.id, Addr: v.bus.m.name})
	v.link.toClient(&qdevice.Connected{})
}

func (v *voter) hangUp() {
	if v.link != nil {
		v.link.toServer(&qnetd.Closed{Client: v.link.id, Orderly: true})
		v.link = nil
	}
}

func arbiterRingID(id messaging.RingID) qnet.RingID {
	return qnet.RingID{Node: uint32(id.Rep), Seq: id.Seq}
}

// report sends a new ring to the server.
func (v *voter) report(id messaging.RingID, members []*bus) {
	ev := &qdevice.Ring{ID: arbiterRingID(id)}
	for _, b := range members {
		ev.Members = append(ev.Members, uint32(b.m.id))
	}
	v.step(ev)
}

// onVote applies a vote. A grant counts only for its own ring, but a withdrawal takes effect at once.
func (v *voter) onVote(vote qdevice.Vote) {
	b := v.bus
	v.last = vote
	if isCast := vote.Cast && (v.isCast || vote.Ring == arbiterRingID(b.ring.id)); isCast != v.isCast {
		v.isCast = isCast
		b.w.logf(b.m, "qdevice: the vote is cast: %t", isCast)
		b.w.activeAt = b.w.now
		b.publishView()
	}
	for _, f := range b.w.network.forming {
		isUndecided := func(o *bus) bool { return o.voter.last.Ring != arbiterRingID(f.id) }
		if f.id.Seq != 0 && !slices.ContainsFunc(f.members, isUndecided) {
			b.w.network.installAt(b.w.now, f)
		}
	}
}

// deviceVotes returns the number of votes that the quorum device gives the daemon.
func (b *bus) deviceVotes() int {
	if v := b.voter; v != nil && v.isCast && b.w.now < v.core.VoteExpiry() {
		return 1
	}
	return 0
}

// holdForVote asks the server about a ring whose quorum depends on the vote, and reports whether the ring has to wait
// for the answer. As in the real daemon, the members deliver nothing in the meantime, and keep their old views.
func (n *network) holdForVote(f *pendingRing) bool {
	if !n.w.cfg.hasArbiter() || f.id.Seq != 0 || len(f.members)+1 != n.w.quorumWithArbiter() {
		return false
	}
	f.id = n.newRingID(f.members)
	for _, b := range f.members {
		b.ring.isDissolved = true
		n.stallOrResume(b.ring)
		b.voter.report(f.id, f.members)
	}
	n.installAt(n.w.now+arbiterSync, f)
	return true
}

func (w *world) quorumWithArbiter() int { return (len(w.nodes)+1)/2 + 1 }
