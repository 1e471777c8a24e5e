// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/totem"
	"github.com/quorate/quorate/messaging/totem/wire"
)

// injectFaults injects random faults during the fault phase.
func (s *scenario) injectFaults(c *cluster) {
	c.w.After(c.w.Between(0, 2*s.every), func() {
		if c.w.Now() >= s.chaos {
			return
		}
		c.checkBounded()
		name := faultNames[c.w.Rand().IntN(len(faultNames))]
		if s.on[name] {
			s.inject(c, name, c.nodes[c.w.Rand().IntN(len(c.nodes))])
		}
		s.injectFaults(c)
	})
}

// inject injects one fault.
func (s *scenario) inject(c *cluster, name string, n *node) {
	r := c.w.Rand()
	some := func(of time.Duration) time.Duration { return c.w.Between(of/10, 3*of) }
	other := c.nodes[r.IntN(len(c.nodes))]
	if c.trace != nil {
		c.trace("fault %s at node %d", name, n.id)
	}
	if n.host.Up() {
		c.cover.fault(name, n.state)
	}
	switch name {
	case "crash", "lose_disk", "leave":
		if !n.host.Up() {
			return
		}
		if name == "leave" && !n.host.Paused() {
			n.leave()
		} else {
			n.crash()
		}
		c.w.After(some(s.cfg.Token), func() {
			if !n.host.Up() {
				n.start(name == "lose_disk")
			}
		})
	case "partition":
		side := make([]int, len(c.nodes))
		for i := range side {
			side[i] = r.IntN(2 + r.IntN(2))
		}
		c.net.Partition(side)
		c.w.After(some(s.cfg.Token), c.net.Heal)
	case "one_way":
		c.net.Cut(n.index, other.index, true)
		c.w.After(some(s.cfg.Token), func() { c.net.Cut(n.index, other.index, false) })
	case "pause":
		n.host.Pause()
		incarnation := n.incarnation
		c.w.After(some(s.cfg.Token), func() {
			if n.incarnation == incarnation {
				s.resume(n)
			}
		})
	case "flap":
		s.flap(c, n, 6)
	case "false_suspicion":
		if n.host.Up() && n != other {
			n.host.Do(func() { n.step(&totem.SuspectDown{Nodes: []messaging.NodeID{other.id}}) })
		}
	case "deaf":
		s.dropDataTo(c, n, some(s.cfg.Token))
	case "reconfigure":
		s.reconfigure(c)
	case "clock_jump":
		// Do not skew the wall clock in runs where disks can be lost. A node that has lost its disk
		// derives its ring number from that clock.
		if !s.on["lose_disk"] {
			n.wall += c.w.Between(-time.Hour, time.Hour)
		}
	case "slow_disk":
		c.diskDelay = c.w.Between(0, 5*s.cfg.Token)
		c.w.After(some(s.cfg.Token), func() { c.diskDelay = s.diskDelay })
	case "small_mtu", "congestion":
		f := s.faults
		if name == "small_mtu" {
			f.MaxSize = 200 + r.IntN(s.cfg.MTU)
		} else {
			f.Rate, f.MaxWait = 50_000+r.IntN(500_000), c.w.Between(time.Millisecond, 30*time.Millisecond)
		}
		c.net.SetFaults(f)
		c.w.After(some(s.cfg.Token)/2, func() { c.net.SetFaults(s.faults) })
	case "storm":
		f := s.faults
		f.Loss = 0.1 + 0.6*r.Float64()
		c.net.SetFaults(f)
		c.w.After(some(s.cfg.Token)/2, func() { c.net.SetFaults(s.faults) })
	}
}

func (s *scenario) resume(n *node) {
	n.resuming = true
	defer func() { n.resuming = false }()
	if s.timersFirst {
		n.host.ResumeTimersFirst()
	} else {
		n.host.Resume()
	}
}

// dropDataTo drops the data packets that are sent to a node, but lets tokens through. An incorrect MTU has the
// same effect.
func (s *scenario) dropDataTo(c *cluster, n *node, d time.Duration) {
	until := c.w.Now() + d
	before := c.net.Drop
	c.net.Drop = func(from, to int, packet []byte) bool {
		t, _ := wire.TypeOf(packet)
		return (to == n.index && t == wire.TypeMcast && c.w.Now() < until) || (before != nil && before(from, to, packet))
	}
}

// reconfigure applies new settings to all nodes, at different times.
func (s *scenario) reconfigure(c *cluster) {
	cfg := s.cfg
	cfg.Window = 1 + c.w.Rand().IntN(60)
	cfg.MaxMessages = 1 + c.w.Rand().IntN(20)
	cfg.MTU = 256 + c.w.Rand().IntN(1200)
	cfg.Token = max(cfg.Token*time.Duration(80+c.w.Rand().IntN(40))/100, 100*time.Millisecond)
	if s.bigBody && cfg.Window <= s.nodes {
		cfg.Window += s.nodes
	}
	c.watch.window = max(c.watch.window, cfg.Window)
	for _, n := range c.nodes {
		if n.host.Up() {
			n.host.After(c.w.Between(0, s.cfg.Token), func() { n.step(&totem.Reconfigure{Config: cfg}) })
		}
	}
}

// flap repeatedly disconnects and reconnects a node, with a period close to the token timeout.
func (s *scenario) flap(c *cluster, n *node, times int) {
	if times == 0 || c.w.Now() > s.chaos {
		return
	}
	for _, o := range c.nodes {
		closed := times%2 == 0 && o != n
		c.net.Cut(n.index, o.index, closed)
		c.net.Cut(o.index, n.index, closed)
	}
	c.w.After(c.w.Between(s.cfg.Token/2, s.cfg.Token*3/2), func() { s.flap(c, n, times-1) })
}
