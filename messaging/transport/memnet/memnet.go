// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package memnet

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging/transport"
)

var _ transport.Rewirer = (*Wire)(nil)

// queueLen limits the packets queued for one node. Further packets are dropped.
const queueLen = 4096

// A Hub is an in-process network that connects the [Wire] of each node.
type Hub struct {
	// Delay is the time that a node takes to receive each packet. It must be set before nodes are attached. A test
	// that combines a fake clock with packet loss must set a nonzero delay. With no delay, the token would
	// circulate endlessly without any wait, and the fake clock would never advance.
	Delay time.Duration

	mu    sync.Mutex
	nodes map[netip.Addr]endpoint        // guarded by mu
	drop  func(src, dst netip.Addr) bool // guarded by mu
	mtu   func(src, dst netip.Addr) int  // guarded by mu
}

// endpoint identifies the Wire and the link that an address belongs to.
type endpoint struct {
	wire *Wire
	link int
}

// NewHub creates a network without nodes.
func NewHub() *Hub { return &Hub{nodes: map[netip.Addr]endpoint{}} }

// SetDrop installs a filter that selects the packets to drop. Nil drops none.
func (h *Hub) SetDrop(f func(src, dst netip.Addr) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.drop = f
}

// SetMTU installs a function that returns the MTU between two addresses, including IP
// and UDP headers. Larger packets are dropped. Nil removes the limit.
func (h *Hub) SetMTU(f func(src, dst netip.Addr) int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.mtu = f
}

// headers is the size of the IPv4 and UDP headers.
const headers = 28

// Attach adds a node with one address for each link, in the order of the links.
func (h *Hub) Attach(handler transport.Handler, addrs ...netip.Addr) *Wire {
	w := &Wire{
		hub:   h,
		addrs: map[int]netip.Addr{},
		in:    make(chan transport.Packet, queueLen),
		flush: make(chan chan struct{}),
		done:  make(chan struct{}),
	}
	h.mu.Lock()
	for l, a := range addrs {
		w.addrs[l] = a
		h.nodes[a] = endpoint{w, l}
	}
	h.mu.Unlock()
	w.wg.Add(1)
	go w.deliverLoop(handler)
	return w
}

// A Wire is one node's connection to a Hub.
type Wire struct {
	hub   *Hub
	addrs map[int]netip.Addr // guarded by hub.mu; source addresses by link
	in    chan transport.Packet
	flush chan chan struct{} // Flush requests; each is closed once the queued packets are delivered
	done  chan struct{}
	once  sync.Once
	wg    sync.WaitGroup
}

func (w *Wire) deliverLoop(handler transport.Handler) {
	defer w.wg.Done()
	deliver := func(p transport.Packet) {
		if w.hub.Delay > 0 {
			<-time.After(w.hub.Delay)
		}
		handler.Receive([]transport.Packet{p})
	}
	for {
		select {
		case <-w.done:
			return
		case p := <-w.in:
			deliver(p)
		case flushed := <-w.flush:
			for range len(w.in) {
				deliver(<-w.in)
			}
			close(flushed)
		}
	}
}

// Flush waits until the packets that are already queued have been passed to their handlers.
func (h *Hub) Flush() {
	h.mu.Lock()
	nodes := maps.Clone(h.nodes)
	h.mu.Unlock()
	for _, n := range nodes {
		flushed := make(chan struct{})
		select {
		case n.wire.flush <- flushed:
			<-flushed
		case <-n.wire.done:
		}
	}
}

// Send delivers each packet to its destination. A packet whose destination is the zero
// address goes to all other nodes.
func (w *Wire) Send(batch []transport.Datagram) {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	for _, d := range batch {
		src, ok := w.addrs[d.Link]
		if !ok {
			continue
		}
		for addr, n := range w.hub.nodes {
			if n.wire == w || n.link != d.Link || d.To.IsValid() && d.To.Addr() != addr {
				continue
			}
			if w.hub.drop != nil && w.hub.drop(src, addr) {
				continue
			}
			if w.hub.mtu != nil && len(d.Data)+headers > w.hub.mtu(src, addr) {
				continue
			}
			p := transport.Packet{
				Link:  d.Link,
				Group: !d.To.IsValid(),
				Src:   netip.AddrPortFrom(src, 5405),
				Data:  append([]byte(nil), d.Data...),
			}
			select {
			case n.wire.in <- p:
			default:
			}
		}
	}
}

// ErrTaken indicates that an address belongs to another node.
var ErrTaken = errors.New("memnet: address in use")

// Stage starts listening on the addresses of the given links, in addition to the current
// addresses.
func (w *Wire) Stage(links []transport.LinkConfig) error {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	for _, l := range links {
		if n, ok := w.hub.nodes[l.Bind.Addr()]; ok && n.wire != w {
			return fmt.Errorf("%w: %s", ErrTaken, l.Bind.Addr())
		}
	}
	w.retireLocked()
	for _, l := range links {
		w.hub.nodes[l.Bind.Addr()] = endpoint{w, l.Link}
	}
	return nil
}

// Switch starts sending from the addresses of the given links.
func (w *Wire) Switch(links []transport.LinkConfig) {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	clear(w.addrs)
	for _, l := range links {
		w.addrs[l.Link] = l.Bind.Addr()
	}
}

// Retire stops listening on the addresses that are not used for sending.
func (w *Wire) Retire() error {
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	w.retireLocked()
	return nil
}

func (w *Wire) retireLocked() {
	for a, n := range w.hub.nodes {
		if n.wire == w && w.addrs[n.link] != a {
			delete(w.hub.nodes, a)
		}
	}
}

// Stats returns zero counters.
func (w *Wire) Stats() transport.Stats { return transport.Stats{} }

// Close takes the node off the network.
func (w *Wire) Close() error {
	w.once.Do(func() {
		w.hub.mu.Lock()
		for a, n := range w.hub.nodes {
			if n.wire == w {
				delete(w.hub.nodes, a)
			}
		}
		w.hub.mu.Unlock()
		close(w.done)
	})
	w.wg.Wait()
	return nil
}
