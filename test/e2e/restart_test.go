// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// database defines a promotable service with its IP address, and an unrelated primitive.
const database = `<clone id="db">
  <meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
  <primitive id="dbp" class="ocf" provider="lab" type="service">
    <operations>
      <op id="dbp-promoted" name="monitor" interval="2s" role="Promoted" timeout="20s"/>
      <op id="dbp-unpromoted" name="monitor" interval="3s" role="Unpromoted" timeout="20s"/>
    </operations>
  </primitive>
</clone>
<primitive id="dbip" class="ocf" provider="heartbeat" type="IPaddr2">
  <instance_attributes id="dbip-params"><nvpair id="dbip-ip" name="ip" value="198.51.100.100"/><nvpair id="dbip-mask" name="cidr_netmask" value="24"/></instance_attributes>
  <operations><op id="dbip-monitor" name="monitor" interval="5s" timeout="20s"/></operations>
</primitive>
<primitive id="plain" class="ocf" provider="lab" type="service">
  <operations><op id="plain-monitor" name="monitor" interval="60s" timeout="20s"/></operations>
</primitive>`

const databaseConstraints = `<constraints>
  <rsc_colocation id="ip-with-db" rsc="dbip" with-rsc="db" with-rsc-role="Promoted" score="INFINITY"/>
  <rsc_order id="db-then-ip" first="db" first-action="promote" then="dbip" then-action="start"/>
</constraints>`

// This test checks that a promoted database is not disturbed when the daemons on all nodes restart in maintenance
// mode, as they do during an upgrade. While the daemons are down, the test stops an unrelated service by hand. The
// cluster must not touch the database or its address, and the first probe must detect that the unrelated service
// has stopped.
func TestDatabaseStaysPromotedWhileAllDaemonsRestart(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	one := c.Node(1)
	c.run(one, "cibadmin", "--replace", "-o", "crm_config", "--xml-text", noFencing.xml())
	c.run(one, "cibadmin", "--replace", "-o", "resources", "--xml-text", "<resources>"+database+"</resources>")
	c.run(one, "cibadmin", "--replace", "-o", "constraints", "--xml-text", databaseConstraints)
	var active *lab.Node
	c.awaitStatus(one, settleTimeout, "the database is promoted on the node that has its address", func(s *lab.Status) error {
		var err error
		active, err = c.promotedNode(s)
		return err
	})
	c.awaitIdle()
	c.run(one, "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	done := c.run(active, "cat", "/var/log/lab-dbp")
	began := time.Now()
	c.systemctl("stop", c.members()...)
	for _, n := range c.members() {
		c.run(n, "rm", "-f", "/run/lab-plain") // stop the service on whichever node runs it
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	c.logMeasurement("restart of the whole stack in maintenance mode", time.Since(began))
	s, err := one.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Stopped("plain"); err != nil {
		t.Errorf("the probes after the restart did not detect the manually stopped service: %v", err)
	}
	if now, err := c.promotedNode(s); err != nil || now != active {
		t.Errorf("the database is no longer promoted on its original node: %v", err)
	}
	c.run(one, "crm_attribute", "-n", "maintenance-mode", "-D")
	c.awaitStatus(one, settleTimeout, "the manually stopped service is running again", func(s *lab.Status) error {
		if r, _ := s.Resource("plain"); len(r.On()) != 1 || r.Role != "Started" || !r.Managed {
			return fmt.Errorf("the resource is %s on %v", r.Role, r.On())
		}
		return nil
	})
	c.awaitIdle()
	if now := c.run(active, "cat", "/var/log/lab-dbp"); now != done {
		t.Errorf("the restart caused actions on the database: %q", strings.Fields(strings.TrimPrefix(now, done)))
	}
	c.checkAddressStayed(active, began)
	c.checkBlockedShutdown("plain")
}

// checkBlockedShutdown checks that the cluster explains why a node's shutdown is blocked. It makes the stop action
// of the given resource fail, and then shuts down the node that runs the resource. Until the failure is cleaned
// up, the reason must appear in crm_mon and in the systemd status of the controller.
func (c *cluster) checkBlockedShutdown(id string) {
	c.t.Helper()
	s, err := c.Node(1).Status(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	r, _ := s.Resource(id)
	n := c.ByName(r.On()[0])
	c.run(n, "touch", "/run/lab-"+id+".stuck")
	stopped := make(chan lab.Result, 1)
	go func() { stopped <- c.try(n, "systemctl", "stop", "quorate.target") }()
	why := id + ".stuck is there"
	lab.Until(c.t, settleTimeout, "crm_mon shows what blocks the shutdown", func() error {
		if out := c.run(c.otherNode(n), "crm_mon", "-1"); !strings.Contains(out, n.Name+" for ") || !strings.Contains(out, why) {
			return errors.New(out)
		}
		return nil
	})
	lab.Until(c.t, settleTimeout, "the controller's systemd status shows what blocks the shutdown", func() error {
		if out := c.run(n, "systemctl", "show", "-P", "StatusText", "quorate-crmd"); !strings.Contains(out, why) {
			return errors.New(out)
		}
		return nil
	})
	c.run(n, "rm", "/run/lab-"+id+".stuck")
	c.run(c.otherNode(n), "crm_resource", "--cleanup", "-r", id)
	if r := <-stopped; r.Code != 0 {
		c.t.Error(r)
	}
}

// promotedNode returns the node on which the database is promoted. It returns an
// error unless that node also has the database's IP address.
func (c *cluster) promotedNode(s *lab.Status) (*lab.Node, error) {
	var on []string
	for _, clone := range s.Clones {
		for _, r := range clone.Resources {
			if r.Role == "Promoted" {
				on = append(on, r.On()...)
			}
		}
	}
	if h := c.witness.Holders(addressThing); len(on) != 1 || !slices.Equal(on, h) {
		return nil, fmt.Errorf("the database is promoted on %v, but the address is on %v", on, h)
	}
	return c.ByName(on[0]), s.RunsOn("dbip", on[0])
}

// checkAddressStayed fails the test if the floating IP address left the node at any point after
// the given time.
func (c *cluster) checkAddressStayed(on *lab.Node, after time.Time) {
	c.t.Helper()
	if err := c.findAddressMove(on, after); err != nil {
		c.t.Error(err)
	}
}

// findAddressMove returns an error if the floating IP address left the node after the given
// time. The error says when that first happened.
func (c *cluster) findAddressMove(on *lab.Node, after time.Time) error {
	for _, s := range c.witness.Timeline() {
		if s.Thing == addressThing.Name && s.To.After(after) && !slices.Equal(s.Holders, []string{on.Name}) {
			return errors.New("the address left " + on.Name + ": " + s.String())
		}
	}
	return nil
}
