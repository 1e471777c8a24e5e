// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qnetd

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/quorate/quorate/messaging/qnet"
)

// A modelClient simulates a correct arbitration client. It drops the vote when its ring changes, when the server
// withdraws the vote, or when its connection ends. The vote also expires. It lasts for 1.25 heartbeat intervals,
// counted from when the client sent the last request that got an answer.
type modelClient struct {
	id      uint32
	conn    Client
	open    bool // the client considers the connection open
	cut     bool // the connection silently drops everything
	ring    qnet.RingID
	members []uint32
	vote    bool
	leased  time.Duration // when the last answered request was sent
	up      []upward
	down    []*qnet.Message
}

type upward struct {
	sent time.Duration
	ev   Event
}

const voterBeat = 2 * time.Second

// A simulation is a server, its clients and the messages in flight.
type simulation struct {
	t      *rapid.T
	core   *Core
	now    time.Duration
	last   Client
	voters []*modelClient
	alg    qnet.Algorithm
	ring   uint64
	sides  []int // the partition of each node
}

func (w *simulation) act(as []Action) {
	for _, a := range as {
		switch a := a.(type) {
		case *Send:
			if v := w.of(a.Client); v != nil && !v.cut {
				v.down = append(v.down, a.Message)
			}
		case *Close:
			if v := w.of(a.Client); v != nil && !v.cut {
				v.hangUp()
			}
		}
	}
}

func (w *simulation) of(c Client) *modelClient {
	i := slices.IndexFunc(w.voters, func(v *modelClient) bool { return v.conn == c && v.open })
	if i < 0 {
		return nil
	}
	return w.voters[i]
}

func (v *modelClient) hangUp() { v.open, v.vote, v.up, v.down = false, false, nil, nil }

func (v *modelClient) send(w *simulation, m *qnet.Message) {
	if v.open {
		m.Seq = qnet.Some(uint32(w.now / time.Millisecond))
		v.up = append(v.up, upward{w.now, &Received{Client: v.conn, Message: m}})
	}
}

func (v *modelClient) connect(w *simulation) {
	w.last++
	v.conn, v.open, v.cut, v.leased = w.last, true, false, w.now
	v.up = append(v.up, upward{w.now, &Opened{Client: v.conn}})
	v.send(w, &qnet.Message{Type: qnet.Preinit, Cluster: "c"})
	v.send(w, &qnet.Message{
		Type: qnet.Init, NodeID: v.id, Ring: qnet.Some(v.ring), HeartbeatMs: uint32(voterBeat / time.Millisecond),
		TieBreaker: qnet.TieBreaker{Mode: qnet.Lowest}, Algorithm: qnet.Some(w.alg),
	})
	v.send(w, &qnet.Message{Type: qnet.NodeList, ListType: qnet.Some(qnet.InitialConfig), Nodes: nodes(uint32(len(w.voters)))})
	v.tellMembers(w)
}

func (v *modelClient) tellMembers(w *simulation) {
	v.send(w, &qnet.Message{Type: qnet.NodeList, ListType: qnet.Some(qnet.Membership), Ring: qnet.Some(v.ring), Nodes: pickNodes(v.members)})
}

// receiveNext handles the oldest message from the server.
func (v *modelClient) receiveNext(w *simulation) {
	m := v.down[0]
	v.down = v.down[1:]
	switch m.Type {
	case qnet.VoteInfo:
		if m.Ring.Value == v.ring {
			v.vote = m.Vote == qnet.Ack
		}
		v.up = append(v.up, upward{w.now, &Received{Client: v.conn, Message: &qnet.Message{Type: qnet.VoteInfoReply, Seq: m.Seq}}})
	case qnet.EchoReply:
		v.leased = max(v.leased, time.Duration(m.Seq.Value)*time.Millisecond)
	case qnet.InitReply:
		if m.Error.Value != qnet.NoError {
			v.hangUp() // the server has not noticed yet that the old connection is gone
		}
	}
}

// newRing repartitions the nodes. Each node learns of its new ring separately.
func (w *simulation) newRing() {
	for i := range w.sides {
		w.sides[i] = rapid.IntRange(0, 2).Draw(w.t, "side")
	}
	w.ring += 4
}

// announceRing tells a node which ring it is currently in.
func (w *simulation) announceRing(v *modelClient) {
	var members []uint32
	for i, s := range w.sides {
		if s == w.sides[v.id-1] {
			members = append(members, uint32(i+1))
		}
	}
	if ring := (qnet.RingID{Node: members[0], Seq: w.ring}); ring != v.ring {
		v.ring, v.members, v.vote = ring, members, false
		v.tellMembers(w)
	}
}

func (w *simulation) check() {
	rings := map[qnet.RingID]uint32{}
	for _, v := range w.voters {
		if v.open && w.now-v.leased > voterBeat*5/4 {
			v.vote = false
		}
		if v.vote {
			rings[v.ring] = v.id
		}
	}
	if len(rings) > 1 {
		w.t.Fatalf("at %v partitions of nodes %v have the vote at once", w.now, slices.Sorted(maps.Values(rings)))
	}
}

// At most one partition may have the vote. This must hold even if messages are delayed,
// connections close or silently break, clients reconnect, and the server restarts.
func TestServerNeverGrantsVoteToTwoPartitions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := &simulation{t: t, alg: rapid.SampledFrom([]qnet.Algorithm{qnet.FFSplit, qnet.LMS}).Draw(t, "algorithm"), now: time.Minute}
		w.core = New(Config{TLS: qnet.TLSSupported}, 0)
		n := rapid.IntRange(2, 4).Draw(t, "nodes")
		w.sides, w.ring = make([]int, n), 4
		for id := 1; id <= n; id++ {
			w.voters = append(w.voters, &modelClient{id: uint32(id)})
		}
		for _, v := range w.voters {
			w.announceRing(v)
			v.connect(w)
		}
		for range rapid.IntRange(10, 150).Draw(t, "steps") {
			w.move(w.voters[rapid.IntRange(0, n-1).Draw(t, "node")])
			w.check()
		}
	})
}

func (w *simulation) move(v *modelClient) {
	switch rapid.IntRange(0, 13).Draw(w.t, "what") {
	case 0, 1, 2, 3, 4:
		for range len(v.up) {
			u := v.up[0]
			v.up = v.up[1:]
			w.act(w.core.Step(w.now, u.ev))
			if !v.open {
				break
			}
		}
	case 5, 6, 7:
		for range len(v.down) {
			v.receiveNext(w)
			if !v.open {
				break
			}
		}
	case 8:
		w.newRing()
	case 9:
		w.announceRing(v)
	case 10:
		v.send(w, &qnet.Message{Type: qnet.EchoRequest})
		w.now += time.Duration(rapid.IntRange(0, 800).Draw(w.t, "ms")) * time.Millisecond
		w.act(w.core.Step(w.now, &Ticked{}))
	case 11:
		w.injectFault(v)
	case 12:
		if !v.open {
			v.connect(w)
		}
	case 13:
		for _, x := range w.voters {
			x.send(w, &qnet.Message{Type: qnet.EchoRequest})
		}
	}
}

// injectFault breaks a connection or restarts the server.
func (w *simulation) injectFault(v *modelClient) {
	switch {
	case !v.open:
	case v.cut: // the client or the server closes the broken connection
		if rapid.Bool().Draw(w.t, "server first") {
			w.act(w.core.Step(w.now, &Closed{Client: v.conn}))
		} else {
			v.hangUp()
		}
	case rapid.Bool().Draw(w.t, "cut"):
		v.cut, v.up, v.down = true, nil, nil
	case rapid.IntRange(0, 3).Draw(w.t, "server restarts") == 0:
		w.core = New(Config{TLS: qnet.TLSSupported}, w.now)
		for _, x := range w.voters {
			if rapid.Bool().Draw(w.t, "notices") {
				x.hangUp()
			} else {
				x.cut, x.up, x.down = true, nil, nil
			}
		}
	default:
		c := v.conn
		v.hangUp()
		w.act(w.core.Step(w.now, &Closed{Client: c, Orderly: true}))
	}
}
