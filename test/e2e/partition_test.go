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

// This test checks that the majority of a three-node cluster takes over from an isolated node.
// The test disconnects the node that runs the web group. That node must stop the group, and
// one of the other two nodes must start it. After the network is repaired, the nodes must form
// one cluster again, and only one node may run the group.
//
// Fencing is disabled, so the majority cannot confirm that the isolated node has stopped its
// resources. Instead, it waits twice as long as the resources took to start, and then takes
// over (ADR 5). The test therefore depends on timing and must not run in parallel. If another
// test booted its nodes at the same time, the stops could take longer than that wait.
func TestMajorityTakesOverFromIsolatedNode(t *testing.T) {
	t.Parallel()
	for _, cut := range []struct {
		name string
		do   func(*lab.Node) error
	}{{"cable pulled", (*lab.Node).Cut}, {"switch silent", (*lab.Node).Silence}} {
		t.Run(cut.name, func(t *testing.T) {
			c := startedCluster(t, 3)
			active := c.startWeb(noFencing)
			client := c.Fetch(floatingIP)
			defer client.Stop()
			lab.Until(t, settleTimeout, "the web page is available", func() error { return checkServedBy(client, active.Name) })
			if err := cut.do(active); err != nil {
				t.Fatal(err)
			}
			to := c.awaitMove(active, settleTimeout)
			c.logMeasurement("active node cut off ("+cut.name+"): downtime", c.awaitTakeover(client, active).Duration())
			c.checkIsolated(active)
			majority := slices.DeleteFunc(slices.Clone(c.members()), func(n *lab.Node) bool { return n == active })
			c.awaitOnline(majority...)
			c.checkStaysOn(to, 2*time.Second)
			// A write in the majority partition must reach the isolated node when it rejoins.
			c.run(to, "crm_attribute", "-n", "written-meanwhile", "-v", "yes")
			if err := active.Heal(); err != nil {
				t.Fatal(err)
			}
			took := c.awaitOnline(c.members()...)
			c.logMeasurement("time from the network repair until all three nodes are online", took)
			c.checkStaysOn(to, 3*time.Second)
			c.awaitStatus(active, settleTimeout, "the group is started on "+to.Name, webRunsOn(to))
			if out := c.run(active, "crm_attribute", "-n", "written-meanwhile", "-G", "-q"); strings.TrimSpace(out) != "yes" {
				t.Errorf("the rejoined node does not have the majority's write: %q", out)
			}
			c.awaitSameCIB()
		})
	}
}

// checkIsolated checks that a node reports the loss of quorum and stops its resources.
func (c *cluster) checkIsolated(n *lab.Node) {
	c.t.Helper()
	c.awaitStatus(n, settleTimeout, n.Name+" has no quorum and runs nothing", func(s *lab.Status) error {
		if s.Summary.DC.Quorum {
			return errors.New("the node still reports quorum")
		}
		for _, id := range webMembers {
			if err := s.Stopped(id); err != nil {
				return err
			}
		}
		return nil
	})
	if out := c.run(n, "crm_mon", "-1"); !strings.Contains(out, "partition WITHOUT quorum") {
		c.t.Errorf("crm_mon -1 on %s:\n%s", n.Name, out)
	}
	if out := c.try(n, "corosync-quorumtool", "-s").Stdout; !strings.Contains(out, "Quorate:          No") {
		c.t.Errorf("corosync-quorumtool -s on %s:\n%s", n.Name, out)
	}
}

// awaitSameCIB waits until all running nodes have byte-identical CIBs.
func (c *cluster) awaitSameCIB() {
	c.t.Helper()
	lab.Until(c.t, settleTimeout, "all nodes have the same CIB", func() error {
		var first, from string
		for _, n := range c.members() {
			if !n.Running() {
				continue
			}
			r := c.try(n, "cibadmin", "-Q", "-l")
			switch {
			case r.Code != 0:
				return r.Err()
			case first == "":
				first, from = r.Stdout, n.Name
			case r.Stdout != first:
				return fmt.Errorf("%s and %s differ:\n%s", from, n.Name, firstDifference(first, r.Stdout))
			}
		}
		return nil
	})
}

func firstDifference(a, b string) string {
	la, lb := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(la), len(lb)) {
		if la[i] != lb[i] {
			return fmt.Sprintf("line %d:\n%s\n%s", i+1, la[i], lb[i])
		}
	}
	return fmt.Sprintf("the lengths differ: %d and %d lines", len(la), len(lb))
}

// This test checks that the web group stays on its node during two partial network failures. First, all nodes lose
// 20% of their incoming packets. Then a node that does not run the group can send packets but cannot receive any.
func TestPartialNetworkFailuresDoNotDuplicateService(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(noFencing)
	for _, n := range c.members() {
		if err := n.Loss(t.Context(), 20); err != nil {
			t.Fatal(err)
		}
	}
	c.checkStaysOn(active, 5*time.Second)
	for _, n := range c.members() {
		if err := n.Loss(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	c.awaitOnline(c.members()...)
	deaf := c.otherNode(active)
	for _, n := range c.members() {
		if n != deaf {
			if err := deaf.Block(t.Context(), n); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.checkStaysOn(active, 8*time.Second)
	if err := deaf.Unblock(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.awaitOnline(c.members()...)
	c.checkStaysOn(active, time.Second)
	c.awaitSameCIB()
}
