// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that the watchdog resets a hung node, and that the service then moves. The cluster has two
// nodes and a quorum server, but no working fence device.
func TestWatchdogFencesHungNode(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newCluster(t, 2)
	one, server := c.Node(1), c.Node(3)
	for _, n := range c.members() {
		c.configureNode(n, lab.CorosyncConf(2, netDevice(server)...))
		c.run(n, "sh", "-c", "echo WATCHDOG_DEVICE=software >>/etc/default/quorate")
	}
	c.startArbiter(server)
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.awaitVotes(3, c.members()...)
	c.configure(one, options{"fencing-check-interval": "1s"}, fenceDevice)
	c.awaitLine(one, "stonith_admin --readiness", "last proven able to fence node2: .* by fence from node1")
	c.run(one, "sh", "-c", "printf '#!/bin/sh\nexit 1\n' >/usr/sbin/fence_lab")
	c.awaitLine(one, "crm_mon -1", "node2 cannot be fenced")

	active := c.startWeb(options{"stonith-watchdog-timeout": "10s"})
	c.awaitLine(one, "crm_mon -1R", "fence "+active.Name+": .* software watchdog")
	hung := time.Now()
	active.Signal("messagingd", syscall.SIGSTOP)
	c.logMeasurement("messaging hangs: time until the reset by the watchdog", c.awaitReset(active))
	c.awaitMove(active, formTimeout)
	c.logMeasurement("messaging hangs: time until the group runs elsewhere", time.Since(hung))
}

// This test checks watchdog fencing after a one-way network failure. The network drops all packets from the node
// that runs the web group. For several token timeouts, that node still believes that it has quorum. The other
// nodes must not start the web group until the group has stopped running on that node.
func TestWatchdogFencesNodeAfterOneWayLinkFailure(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.configureNode(n, strings.Replace(lab.CorosyncConf(3), "token: 800", "token: 5000", 1))
		c.run(n, "sh", "-c", "echo WATCHDOG_DEVICE=software >>/etc/default/quorate")
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	active := c.startWeb(options{"stonith-enabled": "true", "stonith-watchdog-timeout": "10s"})
	c.awaitLine(active, "crm_mon -1R", "fence "+active.Name+": .* software watchdog")
	one := c.otherNode(active)
	others := []*lab.Node{one, c.otherNode(active, one)}
	for _, n := range others {
		if err := n.Block(t.Context(), active); err != nil {
			t.Fatal(err)
		}
	}
	cut := time.Now()
	c.awaitMove(active, 2*time.Minute)
	c.logMeasurement("one-way link, token 5 s: time until the group runs elsewhere", time.Since(cut))
	for _, n := range others {
		if len(n.Processes("cibd")) == 0 {
			t.Errorf("%s was reset while the ring re-formed", n.Name)
		}
	}
}

// This test checks that the watchdog resets a node on which a monitor with role=Stopped has found a second copy of a
// service. The node is cut off while a dependent resource is stopping on another node, so it cannot stop that copy.
func TestWatchdogResetsNodeWithServiceThatWasStartedByHand(t *testing.T) {
	t.Parallel()
	requireWatchdogTests(t)
	c := newCluster(t, 3)
	one, three := c.Node(1), c.Node(3)
	for _, n := range c.members() {
		c.run(n, "sh", "-c", "echo WATCHDOG_DEVICE=software >>/etc/default/quorate")
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.crmConfigure(one, `property stonith-enabled=true stonith-watchdog-timeout=10s
primitive db ocf:heartbeat:Dummy params state=/run/db.state op monitor interval=5s op monitor interval=2s role=Stopped
primitive app ocf:heartbeat:Delay params startdelay=0 mondelay=0 stopdelay=40 op stop timeout=90s
group service db app
location service-on-node1 service 100: node1
`)
	c.awaitResourceOn("app", one)
	c.awaitLine(one, "crm_mon -1R", "fence node3: .* software watchdog")
	c.awaitIdle()
	c.run(three, "touch", "/run/db.state")
	c.awaitLine(one, "crm_mon -1", "db.*monitor.* on node3")
	c.must(three.Cut())
	c.awaitReset(three)
	c.awaitLine(one, "stonith_admin --history node3", "reboot.* node3")
}

func requireWatchdogTests(t *testing.T) {
	t.Helper()
}

// awaitReset waits until a node has reset itself and then powers it off. A node shares the host's kernel, so the
// reset only kills the node's processes.
func (c *cluster) awaitReset(n *lab.Node) time.Duration {
	c.t.Helper()
	defer n.Kill()
	return lab.Until(c.t, settleTimeout, n.Name+" resets itself", func() error {
		if len(n.Processes("cibd")) > 0 {
			return errors.New("the node is still running")
		}
		return nil
	})
}
