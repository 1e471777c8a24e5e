// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// newClusterForOutage returns an idle three-node cluster. The named daemon runs separately on node3, so that a test
// can stop just that daemon. Node3 starts last, so it is not the DC.
func newClusterForOutage(t *testing.T, daemon, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.startWithSeparateDaemon(3, daemon)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+"location device switch -inf: node3\n"+config)
	c.awaitIdle(1)
	return c
}

func (c *cluster) checkNoFencing(period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "no node is fenced", func() error {
		if c.fencings() > 0 {
			return errors.New("the fence device ran")
		}
		return nil
	})
}

// This test checks that a node is not fenced if it leaves the cluster because one of its daemons is down. The test
// stops a daemon on node3 while node3 runs no resources. After the daemon has started again, node3 must rejoin and
// take over a service. In the control case, the outage is short, so the daemon returns at about the time that the
// controller of node3 restarts.
func TestRepairedNodeRejoinsWithoutFencing(t *testing.T) {
	for _, daemon := range []string{"cibd", "lrmd"} {
		for kind, wait := range map[string]time.Duration{"control": 8 * time.Second, "scenario": 35 * time.Second} {
			t.Run(daemon+"/"+kind, func(t *testing.T) {
				c := newClusterForOutage(t, daemon, service+"\nlocation first svc 50: node1")
				c.awaitService(1)
				c.signal(3, daemon, syscall.SIGTERM)
				c.awaitOnline(1, 2)
				c.loadConfig(1, preferNode3)
				c.checkNoFencing(wait)
				c.startDaemons(3, daemon)
				c.awaitService(3)
				c.checkNoFencing(10 * time.Second)
			})
		}
	}
}

// This test checks that a node is not fenced after its CIB daemon was down for a while in maintenance mode. That
// must hold even if the administrator ends maintenance mode right after restarting the daemon.
func TestRepairedNodeIsNotFencedWhenMaintenanceEnds(t *testing.T) {
	for kind, wait := range map[string]time.Duration{"control": 12 * time.Second, "scenario": time.Second} {
		t.Run(kind, func(t *testing.T) {
			c := newClusterForOutage(t, "cibd", service+preferNode3)
			c.awaitService(3)
			c.run(1, "crm_attribute --name maintenance-mode --update true")
			c.awaitIdle(1)
			c.signal(3, "cibd", syscall.SIGTERM)
			c.checkNoFencing(25 * time.Second)
			c.startDaemons(3, "cibd")
			c.awaitOnline(3, 1, 2)
			c.checkNoFencing(wait)
			c.run(3, "crm_attribute --name maintenance-mode --update false")
			c.checkNoFencing(10 * time.Second)
		})
	}
}

// This test checks that the DC can shut down while node3 is in maintenance and the CIB daemon of node3 is down.
// Putting node3 into maintenance cancels a recurring monitor there, but node3 cannot record the cancellation in
// the CIB. In the control case, the monitor is canceled before the CIB daemon stops.
func TestDCCanShutDownDuringPeerCIBOutage(t *testing.T) {
	for _, kind := range []string{"control", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			const maintain = "crm_attribute --node node3 --name maintenance --update true"
			c := newClusterForOutage(t, "cibd",
				"property shutdown-escalation=110s\n"+service+" op monitor interval=10s timeout=10s"+preferNode3)
			c.awaitService(3)
			dc := 1
			if strings.Contains(c.run(1, "crm_mon -1"), "Current DC: node2") {
				dc = 2
			}
			if kind == "control" {
				c.run(1, maintain)
				c.awaitIdle(1)
			}
			c.signal(3, "cibd", syscall.SIGTERM)
			c.run(1, maintain)
			c.checkNoFencing(10 * time.Second)
			c.stop(dc)
			c.checkNoFencing(30 * time.Second)
		})
	}
}

// This test checks that a node stops its service before it leaves a cluster in which fencing is disabled. Node3
// has to leave because its CIB daemon stays down. An administrator disables fencing only after that daemon has
// stopped, so node3 never receives the change. In the control case, the administrator disables fencing before the
// daemon stops.
func TestDepartingNodeStopsServiceWhenFencingIsDisabled(t *testing.T) {
	for _, kind := range []string{"control", "scenario"} {
		t.Run(kind, func(t *testing.T) {
			disable := func(c *cluster) {
				c.loadConfig(1, noFencing)
				c.run(1, "crm_resource --resource switch --meta --set-parameter target-role --parameter-value Stopped")
				c.awaitIdle(1)
			}
			c := newClusterForOutage(t, "cibd", service+preferNode3)
			c.awaitService(3)
			if kind == "control" {
				disable(c)
			}
			c.signal(3, "cibd", syscall.SIGTERM)
			disable(c)
			c.checkAtMostOneInstance(50 * time.Second)
		})
	}
}
