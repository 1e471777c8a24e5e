// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/recorder/tape"
	"github.com/quorate/quorate/messaging/totem"
)

// A sealedWire connects a node's Totem state machine to the network in runs with
// encryption. It combines the real authentication layer and link layer in the same way as
// the daemon.
type sealedWire struct {
	tickAt      time.Duration // the deadline of the link monitor's next tick
	n           *node
	incarnation int
	guard       *auth.Guard
	links       *tape.Links
	open        int // number of links that are up
	hellos      map[messaging.NodeID]int
	period      time.Duration
}

// seededReader is a deterministic random source.
type seededReader struct{ r *rand.Rand }

func (s seededReader) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(s.r.Uint32())
	}
	return len(b), nil
}

var simKey = func() auth.Key {
	k, err := auth.NewKey(bytes.Repeat([]byte{7}, auth.DefaultKey), "sim")
	if err != nil {
		panic(err)
	}
	return k
}()

// newLinks creates the state machine of a node's link layer.
func newLinks(n *node) *tape.Links {
	n.c.link.CheckLoss = !n.c.skipsLossCheck
	core, err := link.New(n.c.link)
	if err != nil {
		panic(err)
	}
	return n.tape.Links(core)
}

func newSealedWire(n *node, links *tape.Links) *sealedWire {
	seed := n.c.w.Rand().Uint64()
	guard, err := auth.NewGuard(auth.Config{
		Self: n.id, Key: simKey, Speaks: n.supportedVersions(),
		Rand: seededReader{rand.New(rand.NewPCG(seed, uint64(n.id)))},
	})
	if err != nil {
		panic(err)
	}
	w := &sealedWire{n: n, incarnation: n.incarnation, guard: guard, links: links, hellos: map[messaging.NodeID]int{}}
	first := n.ports
	if n.c.lateLinks && n.ports > 1 {
		first--
		n.host.After(n.c.w.Between(0, 2*n.c.cfg.Token), func() {
			w.bringUpLinks(n.ports)
			w.scheduleTick()
		})
	}
	w.bringUpLinks(first)
	w.act(links.Tick(n.host.Now()))
	w.scheduleTick()
	return w
}

// bringUpLinks brings up the given number of the node's links, starting with link 0.
func (w *sealedWire) bringUpLinks(count int) {
	for l := w.open; l < count; l++ {
		for _, o := range w.n.c.nodes {
			if o != w.n && l < o.ports {
				w.links.Add(o.id, l)
			}
		}
	}
	w.open = count
}

func (w *sealedWire) put(l int, to messaging.NodeID, sealed []byte) {
	w.n.c.net.links[l].Send(w.n.index, int(to)-1, sealed)
}

// tick ticks the link monitor when the engine would: before a packet if a tick is due, and otherwise at the deadline.
func (w *sealedWire) tick() {
	if now := w.n.host.Now(); w.links.IsTickDue(now) {
		w.act(w.links.Tick(now))
	}
}

func (w *sealedWire) scheduleTick() {
	at := w.links.NextTick()
	if at == w.tickAt {
		return
	}
	w.tickAt = at
	w.n.host.After(max(at-w.n.host.Now(), 0), func() {
		if w.tickAt == at {
			w.tickAt = 0
			w.tick()
			w.scheduleTick()
		}
	})
}

// send encrypts a packet and sends it either to one node or to all reachable nodes.
func (w *sealedWire) send(a *totem.Send) {
	kind := auth.Data
	if a.Token {
		kind = auth.Token
	}
	sealed, err := w.guard.Seal(nil, kind, a.To, a.Packet)
	if err != nil {
		panic(err)
	}
	for _, to := range w.n.c.nodes {
		if to != w.n && (a.To == to.id || a.To == 0 && w.links.Up(to.id)) {
			for _, l := range w.links.Choose(to.id, a.Token, w.n.vital) {
				w.links.Sent(to.id, l)
				w.put(l, to.id, sealed)
			}
		}
	}
}

func (w *sealedWire) hello(l int, to messaging.NodeID) {
	if now := w.n.host.Now(); now-w.period >= 100*time.Millisecond {
		w.period = now
		clear(w.hellos)
	}
	if to == 0 || int(to) > len(w.n.c.nodes) {
		return
	}
	if w.hellos[to]++; w.hellos[to] > 16 {
		return
	}
	sealed, err := w.guard.Hello(nil, to)
	if err == nil {
		w.put(l, to, sealed)
	}
}

// receive handles an arbitrary packet from the network.
func (w *sealedWire) receive(l int, packet []byte) {
	if l >= w.open {
		return // the link is not up yet
	}
	o, err := w.guard.Open(nil, w.n.host.Now(), netip.Addr{}, packet)
	if err != nil {
		if o.Reply && len(packet) >= 16 {
			w.hello(l, messaging.NodeID(binary.LittleEndian.Uint32(packet[12:])))
		}
		return
	}
	w.n.c.check.checks["sealed packets"]++
	w.tick()
	defer w.scheduleTick()
	if o.Reply {
		w.hello(l, o.From)
	}
	if !o.Proven || o.Kind == auth.Hello && !o.Believed {
		return
	}
	w.act(w.links.Heard(o.From, l))
	switch o.Kind {
	case auth.Beat:
		if b, ok := link.ParseBeat(o.Plain); ok {
			w.act(w.links.Beat(w.n.host.Now(), o.From, l, b))
		}
	case auth.Data, auth.Token:
		if w.links.Up(o.From) {
			w.n.step(&totem.Recv{From: o.From, Packet: o.Plain})
		}
	}
}

func (w *sealedWire) act(as []link.Action) {
	var down []messaging.NodeID
	for _, a := range as {
		switch a := a.(type) {
		case *link.SendBeat:
			w.beat(a)
		case *link.PeerDown:
			w.n.c.check.checks["links go down"]++
			down = append(down, a.Peer)
		case *link.PeerUp:
			w.n.step(&totem.SuspectCleared{Node: a.Peer})
		}
	}
	if len(down) > 0 && w.incarnation == w.n.incarnation {
		w.n.step(&totem.SuspectDown{Nodes: down})
	}
}

func (w *sealedWire) beat(b *link.SendBeat) {
	if !w.guard.Proven(b.Peer) {
		w.hello(b.Link, b.Peer)
		return
	}
	sealed, err := w.guard.Seal(nil, auth.Beat, b.Peer, b.Append(nil))
	if err != nil {
		panic(err)
	}
	w.put(b.Link, b.Peer, sealed)
}
