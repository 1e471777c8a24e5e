// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/auth"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/transport"
)

// Receive decrypts a batch of packets and passes the valid ones to the engine. It runs in
// a socket's goroutine, so decryption does not delay the engine.
func (e *Engine) Receive(batch []transport.Packet) {
	now := e.cfg.Clock.Now()
	b := &rxBatch{packets: make([]rxPacket, 0, len(batch))}
	size := 0
	for _, p := range batch {
		size += max(len(p.Data)-auth.Overhead, 0)
	}
	slab := make([]byte, 0, size)
	timed := e.opening.shouldSample()
	for _, p := range batch {
		o, err := e.guard.Open(slab[len(slab):], now, p.Src.Addr(), p.Data)
		if timed { // time only the first packet of the batch
			timed = false
			e.opening.note(e.cfg.Clock.Now() - now)
		}
		if err != nil {
			if r, ok := errors.AsType[*auth.Refusal](err); ok {
				e.handleRefusal(now, p, r)
				if o.Reply {
					b.wants = append(b.wants, helloRequest{r.From, p.Link, p.Src})
				}
			}
			continue
		}
		if !e.known.allowOn(o.From, p.Src.Addr(), p.Link) {
			e.handleRefusal(now, p, e.guard.Refuse(auth.WrongLink, o.From))
			continue
		}
		if o.Reply {
			b.wants = append(b.wants, helloRequest{o.From, p.Link, p.Src})
		}
		if o.NewBoot {
			e.cfg.Log.Info("a peer's daemon has started or restarted", "node", uint32(o.From), "addr", p.Src.Addr().String())
			id := o.From
			e.post(func() { e.noteNewBoot(id) })
		}
		// A peer counts as up only after the handshake is complete in both directions.
		// Before that, the peer would drop our packets, possibly including a commit token.
		if !o.Proven || o.Kind == auth.Hello && !o.Believed {
			continue
		}
		slab = slab[:len(slab)+len(o.Plain)]
		b.packets = append(b.packets, rxPacket{
			recv:    totem.Recv{From: o.From, Packet: slices.Clip(o.Plain)},
			link:    p.Link,
			src:     p.Src,
			kind:    o.Kind,
			group:   p.Group,
			newBoot: o.NewBoot,
		})
	}
	if len(b.packets)+len(b.wants) > 0 {
		e.post(b)
	}
}

// TooBig tells the engine that packets to dst must not exceed size bytes.
func (e *Engine) TooBig(link int, dst netip.Addr, size int) { e.post(tooBig{link, dst, size}) }

// Refused tells the engine that a peer's kernel answered "port unreachable".
func (e *Engine) Refused(link int, dst netip.Addr) { e.post(refused{link, dst}) }

// handleBatch processes a batch of packets. It handles hellos and heartbeats first. It
// handles tokens last, because a token may have overtaken data packets that were sent
// before it.
func (e *Engine) handleBatch(b *rxBatch) {
	for _, w := range b.wants { // a peer accepts our other packets only after the handshake
		e.sendHello(w.peer, w.link, w.src)
	}
	var from *peer
	for i := range b.packets {
		p := &b.packets[i]
		// Consecutive packets usually come from the same peer, so look it up only once.
		if i == 0 || p.recv.From != b.packets[i-1].recv.From || p.link != b.packets[i-1].link {
			from = e.senderOf(p)
			if from != nil {
				e.handleLinkActions(e.links.Heard(p.recv.From, p.link))
				if p.group { // a batch is either all multicast or all unicast
					e.links.HeardGroup(p.recv.From, p.link)
				}
			}
		}
		if from == nil {
			continue // the node is not in the nodelist, or a reload is about to add it
		}
		if p.newBoot {
			from.parts.clear()
		}
		if p.kind == auth.Beat {
			e.handleHeartbeat(from, p)
			continue
		}
		from.counts[p.link].data.received(len(p.recv.Packet) + auth.Overhead)
		if p.kind == auth.Part {
			p.kind, p.recv.Packet = from.parts.add(p.recv.Packet)
		}
		if p.kind == auth.Data && e.links.Up(p.recv.From) {
			e.todo = append(e.todo, &p.recv)
		}
	}
	for i := range b.packets {
		if p := &b.packets[i]; p.kind == auth.Token && e.links.Up(p.recv.From) {
			e.todo = append(e.todo, &p.recv)
		}
	}
	e.step(nil)
}

// handleHeartbeat processes a heartbeat and sends a reply if it asks for one.
func (e *Engine) handleHeartbeat(from *peer, p *rxPacket) {
	if b, ok := link.ParseBeat(p.recv.Packet); ok {
		from.counts[p.link].countersFor(&b).received(len(p.recv.Packet) + auth.Overhead)
		e.handleLinkActions(e.links.Beat(e.cfg.Clock.Now(), p.recv.From, p.link, b))
	}
}

// senderOf returns the peer that sent a packet, or nil if it is unknown. Without a nodelist,
// any node that has the key is added as a peer.
func (e *Engine) senderOf(p *rxPacket) *peer {
	if known := e.peers[p.recv.From]; known != nil || len(e.cfg.Nodes) > 0 || len(e.peers) >= maxPeers {
		return known
	}
	return e.addPeer(p.recv.From, map[int]netip.Addr{p.link: p.src.Addr()})
}

// These constants limit how often rejected packets are logged. For each combination of reason and source, the engine
// logs at most one rejection in the interval refusalEvery.
const (
	refusalEvery  = 10 * time.Second
	maxRefusalLog = 256
)

type refusalKey struct {
	reason auth.Reason
	src    netip.Addr
}

type refusalLog struct {
	mu   sync.Mutex
	last map[refusalKey]time.Duration // guarded by mu
}

func (l *refusalLog) due(now time.Duration, k refusalKey) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil || len(l.last) >= maxRefusalLog {
		l.last = map[refusalKey]time.Duration{}
	}
	if at, ok := l.last[k]; ok && now-at < refusalEvery {
		return false
	}
	l.last[k] = now
	return true
}

// refusalAdvice maps packet rejection reasons to advice for the administrator. It covers only
// reasons that suggest a configuration error.
var refusalAdvice = map[auth.Reason]string{
	auth.OtherCluster: "its authkey or totem.cluster_name differs from ours",
	auth.BadVersion:   "it uses another version of the protocol",
	auth.OwnID:        "another machine uses this node's id",
	auth.UnknownNode:  "its node id or address is not in the nodelist",
	auth.WrongLink:    "the packet arrived on one link, but the sender's address is configured for another link",
	auth.BadSeal:      "the packet was corrupted or forged",
	auth.Malformed:    "not a packet of this protocol",
}

func (e *Engine) handleRefusal(now time.Duration, p transport.Packet, r *auth.Refusal) {
	if r.Reason == auth.OtherCluster && e.seen.due(now, refusalKey{reason: r.Reason}) {
		e.post(otherKey{r.Cluster})
	}
	if r.Reason == auth.NoProtocol && e.seen.due(now, refusalKey{r.Reason, p.Src.Addr()}) {
		e.post(noProtocol{r.From})
	}
	why, worth := refusalAdvice[r.Reason]
	if !worth || !e.seen.due(now, refusalKey{r.Reason, p.Src.Addr()}) {
		return
	}
	e.post(rejected{p.Link, p.Src.Addr(), string(r.Reason)})
	e.cfg.Log.Warn("packet refused", "src", p.Src.String(), "node", uint32(r.From), "link", p.Link,
		"reason", string(r.Reason), "explanation", why)
}

// ringAddrs formats a node's addresses as corosync does in cmap.
func (e *Engine) ringAddrs(id messaging.NodeID) string {
	var out strings.Builder
	i := slices.IndexFunc(e.cfg.Nodes, func(n Node) bool { return n.ID == id })
	for l := range maxLinks {
		if i >= 0 && e.cfg.Nodes[i].Addrs[l].IsValid() {
			fmt.Fprintf(&out, "r(%d) ip(%s) ", l, e.cfg.Nodes[i].Addrs[l])
		}
	}
	if out.Len() == 0 {
		return fmt.Sprintf("r(0) ip(%s) ", e.addrOf(id))
	}
	return out.String()
}

// addrOf returns the first address of a node.
func (e *Engine) addrOf(id messaging.NodeID) string {
	for _, n := range e.cfg.Nodes {
		if n.ID == id {
			for l := range maxLinks {
				if a, ok := n.Addrs[l]; ok {
					return a.String()
				}
			}
		}
	}
	if id == e.cfg.Self {
		return e.cfg.Links[0].Local.String()
	}
	if p := e.peers[id]; p != nil {
		for l := range maxLinks {
			if a, ok := p.addrs[l]; ok {
				return a.Addr().String()
			}
		}
	}
	return ""
}

const maxLinks = 8
