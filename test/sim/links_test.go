// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/sim"
	"github.com/quorate/quorate/messaging/link"
	"github.com/quorate/quorate/messaging/totem"
)

// linkLayout is the link configuration of a run in which nodes have several links.
type linkLayout struct {
	ports    []int // number of links of each node, starting with link 0
	mode     link.Mode
	priority [link.MaxLinks]uint8
	// If the flag "late" is set, the highest-numbered link of each node is down when the node starts. The node
	// brings that link up later.
	late bool
}

// onlyLinks makes every seed use several links. It is set by QUORATE_SIM_LINKS.
var onlyLinks = os.Getenv("QUORATE_SIM_LINKS") != ""

// maxMultiLinkNodes limits the number of nodes in a run with several links. Such runs are slow,
// because every pair of nodes exchanges heartbeats on every link.
const maxMultiLinkNodes = 6

// drawLinkLayout picks the link configuration for a seed. It returns nil if the nodes have a
// single link, as they do for most seeds.
func drawLinkLayout(seed uint64, nodes int) *linkLayout {
	r := sim.New(seed ^ 0x11_2c_ab_1e).Rand()
	if r.IntN(8) != 0 && !onlyLinks || nodes == 1 || nodes > maxMultiLinkNodes {
		return nil
	}
	b := &linkLayout{mode: link.Mode(r.IntN(3)), late: r.IntN(3) == 0}
	for l := range b.priority {
		b.priority[l] = uint8(r.IntN(3))
	}
	most, uneven := 2+r.IntN(2), r.IntN(4) == 0
	for range nodes {
		ports := most
		if uneven {
			ports = 1 + r.IntN(most)
		}
		b.ports = append(b.ports, ports)
	}
	return b
}

func (b *linkLayout) String() string {
	if b == nil {
		return "one link"
	}
	return fmt.Sprintf("links %v mode %d priorities %v late %v", b.ports, b.mode, b.priority[:slices.Max(b.ports)], b.late)
}

// config applies the link layout to the scenario's link configuration.
func (b *linkLayout) config(s *scenario) {
	s.link.Mode, s.link.Priority = b.mode, b.priority
	s.link.NodeLimit = link.NodeLimit(s.cfg.Token, s.link)
	// Use the default FailToReceive limit. With a lower limit, a node might leave the ring merely because some
	// messages were lost on a failed link.
	s.cfg.FailToReceive = totem.DefaultConfig(1, s.nodes).FailToReceive
}

// connect creates the links of a cluster.
func (b *linkLayout) connect(c *cluster) {
	c.createNetworks(slices.Max(b.ports))
	for i, n := range c.nodes {
		n.ports, c.lateLinks = b.ports[i], b.late
	}
}

// multiNetwork holds one simulated network for each link. Its methods apply to all of these
// networks. The embedded network is that of link 0.
type multiNetwork struct {
	*sim.Network
	c     *cluster
	links []*sim.Network
	ways  map[direction]*state
	limit time.Duration // how long a link must be loss-free to count as good
	spare bool          // each pair of nodes must keep a working link during faults
}

// direction identifies one direction between two nodes on a link.
type direction struct{ link, from, to int }

func (w direction) back() direction { return direction{w.link, w.to, w.from} }

// The type "state" records the packet loss in one direction of a link.
type state struct {
	loss  float64
	since time.Duration // when the loss ended
}

// createNetworks creates the networks for the given number of links.
func (c *cluster) createNetworks(links int) {
	hosts := make([]*sim.Host, len(c.nodes))
	for i, n := range c.nodes {
		hosts[i] = n.host
	}
	c.net = &multiNetwork{c: c, ways: map[direction]*state{}}
	for l := range links {
		n := sim.NewNetwork(c.w, hosts)
		n.Recv = func(from, to int, packet []byte) {
			if w := c.nodes[to].wire; w != nil {
				w.receive(l, packet)
				return
			}
			c.nodes[to].step(&totem.Recv{From: c.nodes[from].id, Packet: packet})
		}
		if links > 1 {
			n.Drop = func(from, to int, _ []byte) bool {
				s := c.net.ways[direction{l, from, to}]
				return s != nil && c.w.Chance(s.loss)
			}
		}
		c.net.links = append(c.net.links, n)
	}
	c.net.Network = c.net.links[0]
}

// SetFaults sets the packet faults of all links.
func (w *multiNetwork) SetFaults(f sim.Faults) {
	for _, n := range w.links {
		n.SetFaults(f)
	}
}

// Cut blocks or unblocks the traffic from one node to another, on all links.
func (w *multiNetwork) Cut(from, to int, closed bool) {
	for _, n := range w.links {
		n.Cut(from, to, closed)
	}
}

// Partition splits all links, so that hosts can reach only hosts on the same side.
func (w *multiNetwork) Partition(side []int) {
	for _, n := range w.links {
		n.Partition(side)
	}
}

// Heal unblocks all traffic on all links.
func (w *multiNetwork) Heal() {
	for _, n := range w.links {
		n.Heal()
	}
}

// clearLinkFaults ends all faults of individual links.
func (w *multiNetwork) clearLinkFaults() { clear(w.ways) }

// sharedLinks returns the number of links that two nodes share.
func (w *multiNetwork) sharedLinks(a, b int) int { return min(w.c.nodes[a].ports, w.c.nodes[b].ports) }

// isLossFree reports whether a link has been free of packet loss in both directions for long enough
// to count as good.
func (w *multiNetwork) isLossFree(y direction) bool {
	for _, d := range []direction{y, y.back()} {
		if s := w.ways[d]; s != nil && (s.loss > 0 || w.c.w.Now()-s.since < w.limit) {
			return false
		}
	}
	return true
}

// hasSpareLink reports whether two nodes have another working link besides the given
// one.
func (w *multiNetwork) hasSpareLink(y direction) bool {
	for l := range w.sharedLinks(y.from, y.to) {
		if l != y.link && w.isLossFree(direction{l, y.from, y.to}) {
			return true
		}
	}
	return false
}

// injectLoss makes the given one-way paths lose packets for the duration d. It does nothing if one of the paths is
// already losing packets. If the flag w.spare is set, each pair of nodes must keep one working link, and
// injectLoss skips any loss that would violate this rule.
func (w *multiNetwork) injectLoss(ways []direction, loss float64, d time.Duration) {
	if slices.ContainsFunc(ways, func(y direction) bool { s := w.ways[y]; return s != nil && s.loss > 0 || w.spare && !w.hasSpareLink(y) }) {
		return
	}
	if w.c.trace != nil {
		w.c.trace("ways %v lose %.2f for %v", ways, loss, d)
	}
	broken := make([]*state, 0, len(ways))
	for _, y := range ways {
		s := &state{loss: loss}
		w.ways[y] = s
		broken = append(broken, s)
	}
	w.c.w.After(d, func() {
		for _, s := range broken {
			s.loss, s.since = 0, w.c.w.Now()
		}
	})
}

// directionsOn returns the one-way paths on link l, optionally filtered by node. If both node
// arguments are nil, it returns all paths. With one node, it returns the paths to and from that
// node. With two nodes, it returns the two paths between them.
func (w *multiNetwork) directionsOn(l int, node, peer *node) (out []direction) {
	for _, a := range w.c.nodes {
		for _, b := range w.c.nodes {
			if a != b && l < w.sharedLinks(a.index, b.index) &&
				(node == nil || a == node && (peer == nil || b == peer) || b == node && (peer == nil || a == peer)) {
				out = append(out, direction{l, a.index, b.index})
			}
		}
	}
	return out
}

// linkFaults are the faults that affect individual links.
var linkFaults = []string{"link_cut", "link_one_way", "link_lossy", "link_flap", "links_in_turn"}

// injectLinkFaults injects link faults until the given time.
func (s *scenario) injectLinkFaults(c *cluster, until time.Duration) {
	c.w.After(c.w.Between(0, s.cfg.Token), func() {
		if c.w.Now() >= until {
			return
		}
		r := c.w.Rand()
		name, n := linkFaults[r.IntN(len(linkFaults))], c.nodes[r.IntN(len(c.nodes))]
		if n.host.Up() {
			c.cover.fault(name, n.state)
		}
		s.injectLinkFault(c, name, n, until)
		s.injectLinkFaults(c, until)
	})
}

func (s *scenario) injectLinkFault(c *cluster, name string, n *node, until time.Duration) {
	r := c.w.Rand()
	l, peer := r.IntN(n.ports), c.nodes[r.IntN(len(c.nodes))]
	d := c.w.Between(s.cfg.Token/10, 3*s.cfg.Token)
	ways := c.net.directionsOn(l, n, nil)
	switch r.IntN(3) {
	case 0:
		ways = c.net.directionsOn(l, nil, nil)
	case 1:
		ways = c.net.directionsOn(l, n, peer)
	}
	switch name {
	case "link_cut":
		c.net.injectLoss(ways, 1, d)
	case "link_one_way":
		out := r.IntN(2) == 0
		c.net.injectLoss(slices.DeleteFunc(ways, func(y direction) bool { return (y.from == n.index) != out }), 1, d)
	case "link_lossy":
		c.net.injectLoss(ways, r.Float64(), d)
	case "link_flap":
		s.flapLink(c, ways, 6, until)
	case "links_in_turn":
		for i := range n.ports {
			c.w.After(time.Duration(i)*(d+c.link.Limit+time.Millisecond), func() {
				if c.w.Now() < until {
					c.net.injectLoss(c.net.directionsOn(i, n, nil), 1, d)
				}
			})
		}
	}
}

// flapLink repeatedly interrupts some one-way paths of a link. The timing of the interruptions is close to the link
// layer's timeouts.
func (s *scenario) flapLink(c *cluster, ways []direction, times int, until time.Duration) {
	if times == 0 || c.w.Now() >= until {
		return
	}
	d := c.w.Between(c.link.Tick(), 2*c.link.Limit)
	c.net.injectLoss(ways, 1, d)
	c.w.After(d+c.w.Between(c.link.Tick(), 2*c.link.Limit), func() { s.flapLink(c, ways, times-1, until) })
}

// checkLinkFailover checks that link faults cause no ring change as long as each pair of nodes
// keeps one working link.
func (s *scenario) checkLinkFailover(c *cluster) {
	c.net.SetFaults(lan)
	defer c.net.SetFaults(s.faults)
	// Restore the original Totem timeouts, because the link layer's timeouts were chosen to match them.
	for _, n := range c.nodes {
		n.step(&totem.Reconfigure{Config: s.cfg})
	}
	c.net.clearLinkFaults()
	c.w.Run(c.w.Now()+3*s.cfg.Token, c.failed)
	if !c.w.Run(c.w.Now()+s.settleTimeout(), func() bool { return c.failed() || c.isOneRing() }) || c.failed() {
		return
	}
	ring, until := c.nodes[0].ring, c.w.Now()+s.cfg.Token*time.Duration(5+c.w.Rand().IntN(20))
	c.net.limit, c.net.spare = c.link.Limit, true
	s.injectLinkFaults(c, until)
	for c.w.Now() < until && c.nodes[0].ring == ring && !c.failed() {
		n := c.nodes[c.w.Rand().IntN(len(c.nodes))]
		if n.groups != nil {
			n.groups.runRandomClientStep(s.maxBody)
		} else {
			n.submit(s.maxBody)
		}
		c.w.Run(c.w.Now()+c.w.Between(0, 2*s.load), c.failed)
	}
	c.w.Run(c.w.Now()+s.cfg.Token, c.failed)
	c.check.expect("links keep the ring", c.isOneRing() && c.nodes[0].ring == ring, "it was %v: %s", ring, c.describe())
	c.net.clearLinkFaults()
}
