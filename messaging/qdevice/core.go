// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qdevice

import (
	"time"

	"github.com/quorate/quorate/messaging/qnet"
)

// phase is the state of the connection.
type phase uint8

const (
	idle phase = iota
	dialing
	waitPreinit
	waitTLS
	waitInit
	connected
)

// A Core is the client state of one node. It is not safe for concurrent use.
type Core struct {
	cfg Config
	now time.Duration
	out []Action

	phase   phase
	since   time.Duration // when the current phase began
	seq     uint32
	secured bool
	leased  time.Duration            // send time of the latest request that the server has answered
	echoes  map[uint32]time.Duration // send times of unanswered heartbeats
	beat    time.Duration            // when the next heartbeat is due
	reply   time.Duration            // when the last heartbeat reply arrived

	ring         qnet.RingID
	members      []uint32
	known        bool // the node has a ring
	stalled      bool // the node has withdrawn from arbitration
	ringReported bool // the ring has been reported to the server
	cast         bool
	decided      bool // a Vote has been emitted for this ring
	quorum       Quorum

	run     uint64 // number of the latest heuristics run
	running bool
	syncing bool // the membership report is waiting for the heuristics
	result  results
	next    time.Duration // when the next heuristics run is due
}

// The results field holds the most recent outcomes of the heuristics, for the status tool.
type results struct{ latest, regular, membership qnet.Heuristics }

// New creates a client state machine that is not connected yet.
func New(cfg Config) *Core {
	return &Core{cfg: cfg, echoes: map[uint32]time.Duration{}, since: -Reconnect}
}

// Step processes one event and returns the resulting actions.
func (c *Core) Step(now time.Duration, ev Event) []Action {
	c.now, c.out = now, nil
	switch ev := ev.(type) {
	case *Ring:
		c.onRing(ev)
	case *Stalled:
		c.stalled = true
		if c.phase != idle {
			c.hangUp("this node has withdrawn from arbitration")
		}
	case *Quorum:
		c.onQuorum(ev)
	case *Connected:
		if c.phase == dialing {
			c.enter(waitPreinit)
			c.send(&qnet.Message{Type: qnet.Preinit, Cluster: c.cfg.Cluster})
		}
	case *Secured:
		if c.phase == waitTLS {
			c.secured = true
			c.sendInit()
		}
	case *Received:
		c.receive(ev)
	case *Disconnected:
		c.onDisconnected(ev.Reason)
	case *Checked:
		c.onHeuristicsResult(ev)
	}
	c.tick()
	return c.out
}

func (c *Core) emit(a Action) { c.out = append(c.out, a) }

func (c *Core) enter(p phase) { c.phase, c.since = p, c.now }

func (c *Core) leaseExpiry() time.Duration {
	return c.leased + time.Duration(LeaseFactor*float64(c.cfg.Heartbeat))
}

// VoteExpiry returns the time at which this node's vote expires if the server answers no further requests. Once the
// vote has expired, the server may give the vote to another partition. The result is 0 if there is no connection.
func (c *Core) VoteExpiry() time.Duration {
	if c.phase != connected {
		return 0
	}
	return c.leaseExpiry()
}

// Deadline returns the time at which the caller must send the next [Ticked] event. The boolean result is false if
// no Ticked event is needed.
func (c *Core) Deadline() (at time.Duration, ok bool) {
	switch c.phase {
	case idle:
		return c.since + Reconnect, !c.stalled
	case connected:
		at = min(c.leaseExpiry(), c.beat)
		if c.cfg.Checks == On && !c.running {
			at = min(at, c.next)
		}
		return at, true
	}
	return c.since + c.cfg.Connect, true
}

// tick handles all deadlines that have passed.
func (c *Core) tick() {
	switch {
	case c.phase == idle:
		if !c.stalled && c.now >= c.since+Reconnect {
			c.enter(dialing)
			c.secured = false
			c.emit(&Dial{})
		}
	case c.phase != connected:
		if c.now >= c.since+c.cfg.Connect {
			c.hangUp("timed out waiting for the server to accept this node")
		}
	case c.now >= c.leaseExpiry():
		c.hangUp("the server did not answer in time")
	default:
		if c.now >= c.beat {
			c.beat = c.now + c.cfg.Heartbeat/2
			if len(c.echoes) < maxEchoes {
				c.send(&qnet.Message{Type: qnet.EchoRequest})
				c.echoes[c.seq] = c.now
			}
		}
		if c.cfg.Checks == On && !c.running && c.now >= c.next {
			c.startHeuristics(false)
		}
	}
}

// send sends a request with the next sequence number.
func (c *Core) send(m *qnet.Message) {
	c.seq++
	m.Seq = qnet.Some(c.seq)
	c.emit(&Send{m})
}

func (c *Core) hangUp(why string) {
	c.onDisconnected(why)
	c.emit(&HangUp{why})
}

// onDisconnected handles the end of the connection.
func (c *Core) onDisconnected(why string) {
	if c.phase == idle {
		return
	}
	was := c.phase
	c.enter(idle)
	clear(c.echoes)
	c.ringReported, c.syncing = false, false
	text := "cannot reach the server"
	if was == connected {
		text = "lost the connection to the server"
	}
	c.emit(&Notice{Warn: true, Text: text, Args: []any{"reason", why}})
	// Always drop the vote, because the server might give the vote to another partition once the connection is gone. In
	// contrast, corosync-qdevice keeps the vote after a disconnect if the lms algorithm is combined with wait_for_all.
	// That behavior is unsafe, because the server does not know that the node is still using the vote.
	c.setVote(false)
}

// setVote emits a [Vote] action for the current ring, unless the same vote has already been
// emitted.
func (c *Core) setVote(cast bool) {
	if !c.known || c.decided && c.cast == cast {
		return
	}
	c.cast, c.decided = cast, true
	c.emit(&Vote{c.ring, cast})
}

func (c *Core) onRing(ev *Ring) {
	if c.known && ev.ID == c.ring {
		return
	}
	c.ring, c.members, c.known, c.ringReported = ev.ID, ev.Members, true, false
	c.cast, c.decided, c.syncing, c.stalled = false, false, false, false
	if c.phase != connected {
		c.setVote(false) // without a connection to the server, the new ring gets no vote
		return
	}
	c.reportMembership()
}

// reportMembership reports the membership to the server. If heuristics are enabled, it runs
// them first.
func (c *Core) reportMembership() {
	if !c.known {
		return
	}
	if c.cfg.Checks != Off && !c.syncing {
		c.syncing = true
		c.startHeuristics(true)
		return
	}
	c.syncing, c.ringReported = false, true
	c.send(&qnet.Message{
		Type:       qnet.NodeList,
		ListType:   qnet.Some(qnet.Membership),
		Ring:       qnet.Some(c.ring),
		Nodes:      nodeList(c.members, 0),
		Heuristics: c.result.membership,
	})
}

func nodeList(ids []uint32, state qnet.NodeState) (out []qnet.Node) {
	for _, id := range ids {
		out = append(out, qnet.Node{ID: id, State: state})
	}
	return out
}

func (c *Core) onQuorum(ev *Quorum) {
	c.quorum = *ev
	if c.phase == connected && c.ringReported {
		c.send(&qnet.Message{
			Type:     qnet.NodeList,
			ListType: qnet.Some(qnet.Quorum),
			Quorate:  qnet.Some(ev.Quorate),
			Nodes:    nodeList(ev.Members, qnet.Member),
		})
	}
}

// startHeuristics starts the heuristics. If they are already running, the result of that earlier run is ignored.
func (c *Core) startHeuristics(sync bool) {
	c.run++
	c.running = true
	c.next = c.now + c.cfg.Interval
	c.emit(&Check{Run: c.run, Sync: sync})
}

func (c *Core) onHeuristicsResult(ev *Checked) {
	if !c.running || ev.Run != c.run {
		return
	}
	c.running = false
	res := qnet.Fail
	if ev.Pass {
		res = qnet.Pass
	}
	before := c.result.latest
	c.result.latest = res
	switch {
	case c.syncing:
		c.result.membership = res
		c.reportMembership()
	case c.phase == connected:
		c.result.regular = res
		if res != before && c.ringReported {
			c.send(&qnet.Message{Type: qnet.HeuristicsChange, Heuristics: res})
		}
	}
}
