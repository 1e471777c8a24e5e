// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"bytes"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/qdevice"
	"github.com/quorate/quorate/messaging/qnet"
	"github.com/quorate/quorate/messaging/qnetd"
	"github.com/quorate/quorate/messaging/totem"
)

// These constants are the timeouts and intervals of the simulated quorum device.
const (
	deviceTimeout = 4 * time.Second
	deviceSync    = 3 * time.Second
	deviceBeat    = time.Second
	deviceConnect = 2 * time.Second
)

// An arbiter is the simulated arbitration server. It runs the real state machine of
// messaging/qnetd on a separate simulated machine.
type arbiter struct {
	c     *cluster
	core  *qnetd.Core // nil while the server is down
	conns map[qnetd.Client]*conn
	last  qnetd.Client
	cut   []bool // per node: the node cannot reach the server
	alarm int
}

// A conn is a connection between a node and the server.
type conn struct {
	id          qnetd.Client
	n           *node
	incarnation int
	// The flag "dead" is set if the connection silently drops all messages.
	dead           bool
	client, server bool          // whether each side considers the connection open
	up, down       time.Duration // arrival time of the last message in each direction
}

func newArbiter(c *cluster) *arbiter {
	a := &arbiter{c: c, cut: make([]bool, len(c.nodes))}
	a.boot()
	return a
}

func (a *arbiter) boot() {
	a.core = qnetd.New(qnetd.Config{TLS: qnet.TLSUnsupported}, a.c.w.Now())
	a.conns = map[qnetd.Client]*conn{}
}

func (a *arbiter) step(ev qnetd.Event) {
	if a.core == nil {
		return
	}
	for _, x := range a.core.Step(a.c.w.Now(), ev) {
		if a.c.trace != nil {
			a.c.trace("arbiter %T %+v", x, x)
		}
		switch x := x.(type) {
		case *qnetd.Send:
			if k := a.conns[x.Client]; k != nil {
				k.toClient(a.c, roundTrip(x.Message))
			}
		case *qnetd.Close:
			if k := a.conns[x.Client]; k != nil {
				k.server = false
				k.toClient(a.c, nil)
			}
		}
	}
	a.alarm++
	if at, ok := a.core.Deadline(); ok {
		alarm := a.alarm
		a.c.w.After(at-a.c.w.Now(), func() {
			if a.alarm == alarm {
				a.step(&qnetd.Ticked{})
			}
		})
	}
}

// roundTrip passes a message through the encoder and decoder.
func roundTrip(m *qnet.Message) *qnet.Message {
	b, err := m.Encode()
	if err != nil {
		panic(err)
	}
	out, err := qnet.Read(bytes.NewReader(b))
	if err != nil {
		panic(err)
	}
	return out
}

// toClient sends a message to the node. A nil message closes the connection.
func (k *conn) toClient(c *cluster, m *qnet.Message) {
	k.down = max(k.down, c.w.Now()+c.w.Between(200*time.Microsecond, 10*time.Millisecond))
	c.w.After(k.down-c.w.Now(), func() {
		if k.dead {
			return
		}
		k.n.host.Do(func() {
			if !k.client || k.n.incarnation != k.incarnation || k.n.groups == nil || k.n.groups.votes.device.conn != k {
				return
			}
			d := &k.n.groups.votes.device
			if m == nil {
				k.client, d.conn = false, nil
				d.step(&qdevice.Disconnected{Reason: "closed"})
				return
			}
			d.step(&qdevice.Received{Message: m})
		})
	})
}

// toServer sends a message to the server. A nil message closes the connection.
func (k *conn) toServer(c *cluster, m *qnet.Message, orderly bool) {
	core := c.arbiter.core
	k.up = max(k.up, c.w.Now()+c.w.Between(200*time.Microsecond, 10*time.Millisecond))
	c.w.After(k.up-c.w.Now(), func() {
		if k.dead || !k.server || c.arbiter.core != core {
			return
		}
		if m == nil {
			k.server = false
			c.arbiter.step(&qnetd.Closed{Client: k.id, Orderly: orderly})
			return
		}
		c.arbiter.step(&qnetd.Received{Client: k.id, Message: m})
	})
}

// injectFaults disturbs the server and its connections until the given time.
func (a *arbiter) injectFaults(until time.Duration) {
	w := a.c.w
	w.After(w.Between(200*time.Millisecond, 3*time.Second), func() {
		if w.Now() >= until {
			return
		}
		n := w.Rand().IntN(len(a.cut))
		switch w.Rand().IntN(6) {
		case 0, 1:
			a.isolate(n, true)
		case 2:
			a.isolate(n, false)
		case 3:
			if d := a.c.nodes[n].device(); d != nil && d.conn != nil {
				k := d.conn
				k.toServer(a.c, nil, false)
				k.toClient(a.c, nil)
			}
		case 4:
			if a.core != nil {
				a.crash()
			} else {
				a.boot()
			}
		}
		a.injectFaults(until)
	})
}

// isolate disconnects a node from the server, or reconnects it.
func (a *arbiter) isolate(i int, cut bool) {
	a.cut[i] = cut
	if d := a.c.nodes[i].device(); cut && d != nil && d.conn != nil {
		d.conn.dead = true
	}
}

func (a *arbiter) crash() {
	silent := a.c.w.Rand().IntN(2) == 0
	for id := qnetd.Client(1); id <= a.last; id++ {
		if k := a.conns[id]; k != nil && k.server {
			k.server = false
			if silent {
				k.dead = true
			} else {
				k.toClient(a.c, nil)
			}
		}
	}
	a.core = nil
}

func (a *arbiter) heal() {
	clear(a.cut)
	if a.core == nil {
		a.boot()
	}
}

// isDecisive reports whether the quorum device's vote is needed to pick the quorate partition among the given
// partitions.
func (a *arbiter) isDecisive(sides [][]*node) bool {
	for _, side := range sides {
		for _, n := range side {
			if d := n.device(); d == nil || d.conn == nil || !d.conn.server || d.conn.dead {
				return false
			}
		}
	}
	o := a.c.options
	for _, side := range sides {
		for _, n := range side {
			if n.groups.votes.core.Result().WaitForAll {
				// The device's vote makes no difference here. After losing quorum, this node waits for all nodes to
				// return (wait_for_all).
				return false
			}
		}
	}
	return o.algorithm == qnet.LMS || 2*len(sides[0]) == len(a.c.nodes)
}

// device returns the node's quorum device client, or nil if it has none.
func (n *node) device() *device {
	if n.groups == nil || n.groups.votes.device.core == nil {
		return nil
	}
	return &n.groups.votes.device
}

// A device is a node's arbitration client. It runs the real state machine of
// messaging/qdevice, which is connected to the quorum state machine in the same way as in
// the daemon.
type device struct {
	b     *voteState
	core  *qdevice.Core
	conn  *conn
	gen   int // incremented to invalidate an earlier connection attempt
	vote  *qdevice.Vote
	ring  messaging.RingID // the last ring reported to the client's state machine
	quora qdevice.Quorum
	needs bool // the synchronization is waiting for the device's vote
	// The flag "denied" records that the quorum device did not give this node its vote during the synchronization of a
	// new ring.
	denied                   bool
	looking                  bool
	alarm, patience, silence int // incremented to invalidate earlier timers
}

func (d *device) start(b *voteState) {
	o, n := b.n.c.options, b.n
	cfg := qdevice.Config{
		Node: uint32(n.id), Cluster: "sim", Algorithm: o.algorithm, TieBreaker: o.tie, KeepActive: true, TLS: qnet.TLSUnsupported,
		Connect: deviceConnect, Heartbeat: deviceBeat,
	}
	for _, x := range n.c.nodes {
		cfg.Nodes = append(cfg.Nodes, uint32(x.id))
	}
	d.b, d.core = b, qdevice.New(cfg)
	n.host.After(0, func() { d.step(&qdevice.Ticked{}) })
	d.renewPeriodically()
}

// renewPeriodically renews the quorum device's vote. The interval is half the device timeout.
func (d *device) renewPeriodically() {
	d.b.n.host.After(deviceTimeout/2, func() {
		if d.vote != nil {
			d.onVote(d.vote)
		}
		d.renewPeriodically()
	})
}

func (d *device) step(ev qdevice.Event) {
	n := d.b.n
	for _, x := range d.core.Step(n.host.Now(), ev) {
		if n.c.trace != nil {
			n.tracef("device %T %+v", x, x)
		}
		switch x := x.(type) {
		case *qdevice.Vote:
			d.vote = x
			d.onVote(x)
		case *qdevice.Dial:
			d.dial()
		case *qdevice.Send:
			if d.conn != nil {
				d.conn.toServer(n.c, roundTrip(x.Message), false)
			}
		case *qdevice.HangUp:
			d.gen++
			if k := d.conn; k != nil {
				k.client, d.conn = false, nil
				k.toServer(n.c, nil, true)
			}
		}
	}
	d.alarm++
	if at, ok := d.core.Deadline(); ok {
		alarm := d.alarm
		n.host.After(max(at-n.host.Now(), 0)+time.Microsecond, func() {
			if d.alarm == alarm {
				d.step(&qdevice.Ticked{})
			}
		})
	}
}

func (d *device) dial() {
	d.gen++
	gen, n := d.gen, d.b.n
	a := n.c.arbiter
	n.host.After(n.c.w.Between(time.Millisecond, 20*time.Millisecond), func() {
		if d.gen != gen {
			return
		}
		if a.core == nil || a.cut[n.index] {
			n.host.After(deviceConnect/4, func() {
				if d.gen == gen {
					d.step(&qdevice.Disconnected{Reason: "not reached"})
				}
			})
			return
		}
		a.last++
		d.conn = &conn{id: a.last, n: n, incarnation: n.incarnation, client: true, server: true}
		a.conns[a.last] = d.conn
		a.step(&qnetd.Opened{Client: a.last})
		d.step(&qdevice.Connected{})
	})
}

// crash simulates what a node's crash does to its connection with the server. It picks one of two
// cases at random. If only the daemon died, the kernel closes the connection. If the whole machine
// died, the connection just goes silent.
func (d *device) crash() {
	if k := d.conn; k != nil {
		if d.b.n.c.w.Rand().IntN(2) == 0 {
			k.dead = true
		} else {
			k.toServer(d.b.n.c, nil, true)
		}
	}
}

// notifyLater reports the ring and the quorum state to the device after a short delay.
func (d *device) notifyLater() {
	if d.core == nil || d.looking || d.b.n.ring.Seq == 0 {
		return
	}
	d.looking = true
	n := d.b.n
	n.host.After(n.c.w.Between(0, 2*time.Millisecond), func() {
		d.looking = false
		var members []uint32
		for _, id := range n.membs {
			members = append(members, uint32(id))
		}
		q := qdevice.Quorum{Quorate: d.b.isQuorate(), WaitForAll: d.b.n.c.options.cfg.WaitForAll, Members: members}
		fresh := d.ring != n.ring
		if fresh {
			d.vote, d.ring = nil, n.ring
			d.step(&qdevice.Ring{ID: qnet.RingID{Node: uint32(n.ring.Rep), Seq: n.ring.Seq}, Members: members})
		}
		if fresh || q.Quorate != d.quora.Quorate {
			d.quora = q
			d.step(&q)
		}
	})
}

// onRegularConfig is called when the node installs a new regular (not transitional) ring configuration. The method
// withdraws the vote that the quorum device cast for the previous ring. If the new ring's quorum depends on the
// device's vote, the method also makes the ring's synchronization wait for that vote.
func (d *device) onRegularConfig(b *voteState, a *totem.ConfChange) {
	if d.core == nil {
		return
	}
	alive := b.core.DeviceAlive()
	b.core.DeviceStale()
	d.needs = alive && b.core.DeviceDecides(a.Members)
	d.notifyLater()
	if !d.needs {
		return
	}
	b.n.c.quorumCheck.checkDeviceWait(b, a.Members)
	d.patience++
	patience := d.patience
	b.n.host.After(deviceSync, func() {
		if d.needs && d.patience == patience {
			d.needs = false
			b.runGroupActions(b.releaseSync())
		}
	})
}

// onVote handles a vote from the quorum device.
func (d *device) onVote(v *qdevice.Vote) {
	b := d.b
	if b.n.c.trace != nil {
		b.n.tracef("device says %+v on ring %v", *v, b.n.ring)
	}
	if v.Ring.Node != uint32(b.n.ring.Rep) || v.Ring.Seq != b.n.ring.Seq {
		return
	}
	d.silence++
	silence := d.silence
	b.n.host.After(deviceTimeout, func() {
		if d.silence == silence && b.core.DeviceAlive() {
			b.act(b.core.DeviceLost())
		}
	})
	if !v.Cast && b.ring != b.n.ring && (b.core.DeviceDecides(b.n.membs) || b.core.DeviceDecides(b.members)) {
		d.denied = true
	}
	if b.holding {
		b.core.DeviceAnswered(v.Cast)
		d.needs = false
		b.n.c.quorumCheck.checkQuorateViews(b)
		b.runGroupActions(b.releaseSync())
		return
	}
	b.act(b.core.Poll(v.Cast))
}
