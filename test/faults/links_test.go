// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package faults

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/test/e2e/lab"
	"github.com/quorate/quorate/test/faults/hub"
)

// setLinkFaults sets the faults of one link in all directions.
func (c *cluster) setLinkFaults(l int, f hub.Faults) {
	for _, a := range c.nodes {
		for _, b := range c.others(a) {
			c.hub.Set(hub.Pair{From: a.ports[l], To: b.ports[l]}, f)
		}
	}
}

// This test makes the network silently drop packets above a certain size. Messages of all sizes must still be
// delivered, and no node may leave the ring. See fault N11 in docs/design/messaging-faults.md.
func TestRingSurvivesMTUReduction(t *testing.T) {
	for _, mtu := range []int{1280, 576} {
		t.Run(strconv.Itoa(mtu), func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			c.awaitProgress(formLimit, c.nodes...)
			began := time.Now()
			c.setAllFaults(hub.Faults{MTU: mtu})
			c.awaitProgress(20*time.Second, c.nodes...)
			c.awaitRing(formLimit, c.nodes...)
			c.checkNobodyLeft(began, c.nodes...)
			t.Log(c.hub.Stats())
			c.heal()
			c.awaitProgress(formLimit, c.nodes...)
			c.runFinalChecks(c.nodes...)
		})
	}
}

// withDevice looks up the node's network interface on a link, and passes it to the
// given function.
func (n *node) withDevice(l int, do func(h *netlink.Handle, dev netlink.Link) error) {
	n.c.t.Helper()
	h, err := netlink.NewHandleAt(n.ns)
	must(n.c.t, err)
	defer h.Close()
	dev, err := h.LinkByName(device(l))
	must(n.c.t, err)
	must(n.c.t, do(h, dev))
}

func (n *node) setInterfaceUp(l int, yes bool) {
	n.c.t.Helper()
	n.withDevice(l, func(h *netlink.Handle, dev netlink.Link) error {
		if !yes {
			return h.LinkSetDown(dev)
		}
		// Configure the interface again, because taking it down flushed its neighbor
		// entries.
		return errors.Join(h.LinkSetUp(dev), n.address(h, l, n.c.options.nodes))
	})
}

// A node must leave the ring when its interface goes down or loses its address, and must rejoin after the repair. See
// fault N13 in docs/design/messaging-faults.md.
func TestNodeRecoversFromInterfaceOrAddressLoss(t *testing.T) {
	for _, what := range []string{"interface", "address"} {
		t.Run(what, func(t *testing.T) {
			c := newCluster(t, options{nodes: 3})
			n := c.node(2)
			for range 3 {
				if what == "interface" {
					n.setInterfaceUp(0, false)
				} else {
					n.withDevice(0, func(h *netlink.Handle, dev netlink.Link) error {
						old, err := h.AddrList(dev, netlink.FAMILY_V4)
						if err != nil || len(old) == 0 {
							return errors.Join(err, errors.New("no address"))
						}
						return h.AddrDel(dev, &old[0])
					})
				}
				c.awaitRing(deathLimit+slack, c.others(n)...)
				c.awaitRing(deathLimit+slack, n)
				n.setInterfaceUp(0, true)
				t.Log("the ring merged after ", c.awaitRing(2*healLimit, c.nodes...))
				c.awaitProgress(formLimit, c.nodes...)
			}
			c.runFinalChecks(c.nodes...)
		})
	}
}

// This test checks that no node leaves the ring as long as one of the cluster's two links works. The test
// disconnects a link, makes a link drop or delay packets, and takes a network interface down. See fault N18 in
// docs/design/messaging-faults.md.
func TestRingSurvivesLossOfOneLink(t *testing.T) {
	c := newCluster(t, options{nodes: 3, links: 2})
	c.awaitProgress(formLimit, c.nodes...)
	began := time.Now()
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"link 0 is lost", func() { c.setLinkFaults(0, hub.Faults{Cut: true}) }},
		{"link 0 is back", func() { c.setLinkFaults(0, hub.Faults{}) }},
		{"link 1 is lost", func() { c.setLinkFaults(1, hub.Faults{Cut: true}) }},
		{"link 1 is back", func() { c.setLinkFaults(1, hub.Faults{}) }},
		{"link 0 drops a third of the packets", func() { c.setLinkFaults(0, hub.Faults{Loss: 0.33}) }},
		{"link 1 delays by 50 ms", func() { c.setLinkFaults(1, hub.Faults{Delay: 50 * time.Millisecond}) }},
		{"link 0 is lost, link 1 is healthy", func() { c.setLinkFaults(0, hub.Faults{Cut: true}); c.setLinkFaults(1, hub.Faults{}) }},
		{"an interface is down", func() { c.setLinkFaults(0, hub.Faults{}); c.node(3).setInterfaceUp(1, false) }},
		{"the interface is up", func() { c.node(3).setInterfaceUp(1, true) }},
	} {
		step.do()
		c.awaitProgress(formLimit, c.nodes...)
		<-time.After(2 * tokenTimeout)
		if err := c.checkRing(c.nodes...); err != nil {
			t.Errorf("%s: %v", step.name, err)
		}
	}
	c.checkNobodyLeft(began, c.nodes...)
	c.heal()
	c.split(c.pick(2), c.pick(1, 3)) // cut both links
	t.Log("the others formed a ring after ", c.awaitRing(deathLimit+slack, c.pick(1, 3)...))
	c.heal()
	c.awaitRing(2*healLimit, c.nodes...)
	c.awaitProgress(formLimit, c.nodes...)
	c.runFinalChecks(c.nodes...)
}

// This test checks that no node leaves the ring while 2 MiB of messages are sent over a 1 Mbit/s network. See
// fault N19 in docs/design/messaging-faults.md.
func TestRingSurvivesSlowNetwork(t *testing.T) {
	c := newCluster(t, options{nodes: 3, quiet: true})
	began := time.Now()
	c.setAllFaults(hub.Faults{Rate: 1_000_000 / 8, Queue: 64 << 10})
	g := c.join(c.node(1), "bulk")
	for range 2 {
		must(t, g.Multicast(t.Context(), make([]byte, 1<<20)))
	}
	got := 0
	for got < 2 {
		ev, err := g.Next(t.Context())
		must(t, err)
		if m, ok := ev.(*messaging.Message); ok && len(m.Body) == 1<<20 {
			got++
		}
	}
	t.Log("2 MiB were delivered after ", time.Since(began))
	c.heal()
	lab.Until(t, formLimit, "one ring", func() error { return c.checkRing(c.nodes...) })
	c.checkNobodyLeft(began, c.nodes...)
	c.runFinalChecks(c.nodes...)
}
