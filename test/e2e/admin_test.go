// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test follows the steps that the tutorial performs on a running cluster.
func TestTutorialCommandsForStandbyAndMoveWork(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	first := c.startWeb(noFencing)
	one := c.Node(1)
	client := c.Fetch(floatingIP)
	defer client.Stop()

	// Putting the node in standby moves the group away. The group must not move back when the
	// standby ends, because the original node does not have a higher score.
	c.run(one, "crm_standby", "-v", "on", "-N", first.Name)
	second := c.awaitMove(first, settleTimeout)
	c.awaitStatus(one, settleTimeout, "the group is started on "+second.Name, webRunsOn(second))
	if out := c.run(one, "crm_mon", "-1"); !strings.Contains(out, "Node "+first.Name+": standby") {
		t.Errorf("crm_mon -1 does not show the standby node:\n%s", out)
	}
	if out := c.run(one, "crm_standby", "-G", "-N", first.Name); !strings.Contains(out, "value=on") {
		t.Errorf("crm_standby -G: %s", out)
	}
	// Give the group stickiness. Without it all nodes score the same, and the group could run anywhere.
	c.run(one, "crm_attribute", "-t", "rsc_defaults", "-n", "resource-stickiness", "-v", "50")
	c.run(one, "crm_standby", "-D", "-N", first.Name)
	c.awaitOnline(c.members()...)
	c.checkStaysOn(second, 2*time.Second)

	// A group's stickiness is the sum of the stickiness values of its three members. A location score of 50 for
	// another node is below that sum, so the group does not move. A score of 1000 makes the group move.
	c.setLocationScore(one, first, 50)
	c.checkStaysOn(second, 2*time.Second)
	c.setLocationScore(one, first, 1000)
	c.awaitWebOn(first)
	c.run(one, "cibadmin", "-D", "-o", "constraints", "-X", `<rsc_location id="prefer"/>`)
	c.checkStaysOn(first, 2*time.Second)

	// Moving the group by command adds a location constraint. When that constraint is cleared, the group stays on
	// its new node.
	third := c.otherNode(first, second)
	c.run(one, "crm_resource", "--move", "-r", "web", "-N", third.Name)
	c.awaitWebOn(third)
	if out := c.run(one, "cibadmin", "-Q", "-o", "constraints"); !strings.Contains(out, `id="cli-prefer-web"`) {
		t.Errorf("the move did not create a constraint:\n%s", out)
	}
	c.run(one, "crm_resource", "--clear", "-r", "web")
	if out := c.run(one, "cibadmin", "-Q", "-o", "constraints"); strings.Contains(out, "cli-") {
		t.Errorf("--clear did not remove the constraint:\n%s", out)
	}
	c.checkStaysOn(third, 2*time.Second)

	// A ban moves the group off the node and keeps it off.
	c.run(one, "crm_resource", "--ban", "-r", "web", "-N", third.Name)
	now := c.awaitMove(third, settleTimeout)
	c.awaitStatus(one, settleTimeout, "the group is started on "+now.Name, webRunsOn(now))
	c.run(one, "crm_resource", "--clear", "-r", "web")
	c.checkStaysOn(now, 2*time.Second)

	c.logMeasurement("planned moves: longest downtime", client.Longest().Duration())
	c.checkMaintenanceMode(now)
}

// checkMaintenanceMode checks that the cluster does not recover a stopped service in
// maintenance mode. It also checks that the cluster manages the resources again
// afterwards.
func (c *cluster) checkMaintenanceMode(active *lab.Node) {
	c.t.Helper()
	c.run(active, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	c.awaitStatus(active, settleTimeout, "unmanaged", func(s *lab.Status) error {
		if r, _ := s.Resource("webip"); r.Managed {
			return fmt.Errorf("webip is managed")
		}
		return nil
	})
	c.run(active, "systemctl", "stop", lab.WebUnit)
	notHeld := c.notHeld(serverThing)
	lab.Until(c.t, settleTimeout, "the server is stopped manually", notHeld)
	lab.For(c.t, 3*time.Second, "the cluster does not restart the server", notHeld)
	c.run(active, "systemctl", "start", lab.WebUnit)
	c.run(active, "crm_attribute", "-n", "maintenance-mode", "-D")
	c.awaitStatus(active, settleTimeout, "managed again", func(s *lab.Status) error {
		if r, _ := s.Resource("webip"); !r.Managed {
			return fmt.Errorf("webip is unmanaged")
		}
		return webRunsOn(active)(s)
	})
}

// setLocationScore sets the web group's location preference for a node.
func (c *cluster) setLocationScore(by, node *lab.Node, score int) {
	c.t.Helper()
	c.run(by, "cibadmin", "-M", "-c", "-o", "constraints", "-X",
		fmt.Sprintf(`<rsc_location id="prefer" rsc="web" node="%s" score="%d"/>`, node.Name, score))
}

// checkStaysOn checks that the web group remains on a node for the given period.
func (c *cluster) checkStaysOn(on *lab.Node, period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "the group stays on "+on.Name, func() error {
		if h := c.witness.Holders(addressThing); len(h) != 1 || h[0] != on.Name {
			return fmt.Errorf("the address is on %v", h)
		}
		return nil
	})
}

// awaitWebOn waits until the web group runs on a node.
func (c *cluster) awaitWebOn(on *lab.Node) {
	c.t.Helper()
	lab.Until(c.t, settleTimeout, "the group moves to "+on.Name, func() error {
		if h := c.awaitWebNode(settleTimeout); h != on {
			return fmt.Errorf("the web group runs on %s", h.Name)
		}
		return nil
	})
	c.awaitStatus(on, settleTimeout, "the group is started on "+on.Name, webRunsOn(on))
}

// This test restarts, disables and enables a primitive with crm_resource.
func TestResourceCanBeRestartedAndStoppedManually(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing, dummy("solo"))
	before := c.run(active, "systemctl", "show", "-P", "MainPID", lab.WebUnit)
	c.run(active, "crm_resource", "--restart", "-r", "webserver")
	c.awaitStatus(active, settleTimeout, "restarted", webRunsOn(active))
	if after := c.run(active, "systemctl", "show", "-P", "MainPID", lab.WebUnit); after == before {
		t.Errorf("the server still has the same PID after the restart: %s", after)
	}
	c.run(active, "crm_resource", "--meta", "-r", "solo", "-p", "target-role", "-v", "Stopped")
	c.awaitStatus(active, settleTimeout, "solo is stopped", func(s *lab.Status) error { return s.Stopped("solo") })
	if out := c.run(active, "crm_mon", "-1r"); !strings.Contains(out, "solo\t(ocf:heartbeat:Dummy):\t Stopped (disabled)") {
		t.Errorf("crm_mon -1r:\n%s", out)
	}
	c.run(active, "crm_resource", "--meta", "-r", "solo", "-d", "target-role")
	c.awaitStatus(active, settleTimeout, "solo is started", func(s *lab.Status) error {
		if r, _ := s.Resource("solo"); r.Role != "Started" {
			return fmt.Errorf("resource solo is %s", r.Role)
		}
		return nil
	})
	c.checkClonePlacement(active)
}

// checkClonePlacement adds a clone, and checks that it runs on all nodes except those from
// which it is banned.
func (c *cluster) checkClonePlacement(by *lab.Node) {
	c.t.Helper()
	c.run(by, "cibadmin", "-C", "-o", "resources", "-X", `<clone id="all">`+dummy("each")+`</clone>`)
	await := func(what string, want ...string) {
		c.t.Helper()
		c.awaitStatus(by, settleTimeout, what, func(s *lab.Status) error {
			if r, _ := s.Resource("each"); strings.Join(r.On(), " ") != strings.Join(want, " ") {
				return fmt.Errorf("the clone runs on %v", r.On())
			}
			return nil
		})
	}
	await("the clone runs everywhere", "node1", "node2", "node3")
	c.run(by, "crm_resource", "--ban", "-r", "all", "-N", "node2")
	await("the clone leaves node2", "node1", "node3")
	c.run(by, "crm_resource", "--clear", "-r", "all")
	await("the clone is everywhere again", "node1", "node2", "node3")
}
