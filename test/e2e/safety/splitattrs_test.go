// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// needsAttribute is a clone that may run only on nodes that have the transient attribute "connected".
const needsAttribute = service + "\nclone all svc\nlocation net all rule -inf: not_defined connected\n"

// clusterWithAttributes returns a cluster of three nodes that each run an instance of [needsAttribute]. The arguments
// select one daemon on one node. That daemon has a separate supervisor, so that a test can stop just that daemon. Node1
// starts first, so that it becomes the DC.
func clusterWithAttributes(t *testing.T, node int, daemon string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		if n == node {
			c.startWithSeparateDaemon(n, daemon)
		} else {
			c.start(n)
		}
		c.awaitOnline([]int{1, 2, 3}[:n]...)
		c.run(n, "attrd_updater -n connected -U 1")
	}
	c.loadConfig(1, fenceDevice+needsAttribute+"property no-quorum-policy=freeze")
	c.awaitOutput(1, "crm_mon -1", "Started: [ node1 node2 node3 ]")
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
	return c
}

// splitAll separates all nodes from each other, as the failure of a switch does.
func (c *cluster) splitAll() {
	for _, address := range []string{"127.0.0.11", "127.0.0.12", "127.0.0.13"} {
		c.dropPackets("meta l4proto udp ip saddr " + address + " ip daddr != " + address)
	}
	for n := 1; n <= 3; n++ {
		c.awaitOutput(n, "crm_node -q", "0")
	}
}

func (c *cluster) mergeAll() {
	c.heal()
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
}

// wantInstances counts the nodes that still have their attributes and still run a clone instance. The count must equal
// the given number.
func (c *cluster) wantInstances(count int) {
	c.t.Helper()
	c.pause(12 * time.Second)
	values, _ := c.try(2, "attrd_updater -Q -A -n connected")
	if strings.Count(values, `value="1"`) != count || len(c.activeNodes()) != count || c.fencings() > 0 {
		c.t.Errorf("%d fencings, instances on %v, attributes:\n%s", c.fencings(), c.activeNodes(), values)
	}
}

func (c *cluster) wantNoInstanceStopped() {
	c.t.Helper()
	if actions := c.read("actions.log"); strings.Contains(actions, "stop") {
		c.t.Errorf("a healthy instance was stopped:\n%s", actions)
	}
}

// eachQuorumPolicy runs a network outage in four subtests. It sets no-quorum-policy to "freeze" or "stop", and
// calls the function "outage" once with faulty=true and once with faulty=false (the control case). All three clone
// instances must be running after each call. With the policy "freeze", none of the instances may have been
// stopped.
func eachQuorumPolicy(t *testing.T, node int, outage func(c *cluster, faulty bool)) {
	t.Helper()
	t.Parallel()
	for _, policy := range []string{"freeze", "stop"} {
		for title, faulty := range map[string]bool{"control": false, "fault": true} {
			t.Run(policy+" "+title, func(t *testing.T) {
				c := clusterWithAttributes(t, node, "cibd")
				c.loadConfig(1, "property no-quorum-policy="+policy)
				c.awaitIdle(1)
				outage(c, faulty)
				c.wantInstances(3)
				if policy == "freeze" {
					c.wantNoInstanceStopped()
				}
			})
		}
	}
}

// This test checks that a node keeps its transient attributes through a network outage, even if its CIB daemon is
// down when the partitions merge.
func TestAttributesSurviveMergeWhileCIBDaemonIsDown(t *testing.T) {
	eachQuorumPolicy(t, 3, func(c *cluster, missesMerge bool) {
		c.splitAll()
		c.pause(5 * time.Second)
		c.signal(3, "cibd", syscall.SIGTERM)
		if missesMerge {
			c.mergeAll()
			c.startDaemons(3, "cibd")
			return
		}
		c.startDaemons(3, "cibd")
		c.pause(3 * time.Second)
		c.mergeAll()
	})
}

// This test checks that a delayed deletion does not remove the transient attributes of nodes that have rejoined.
// During a network outage, the DC requests the deletion of the lost nodes' attributes. The DC's CIB daemon hangs,
// and cannot apply the deletion until those nodes have returned.
func TestRejoinedNodesKeepTheirAttributesWhenHungCIBDaemonResumes(t *testing.T) {
	eachQuorumPolicy(t, 0, func(c *cluster, hangsUntilMerge bool) {
		c.splitAll()
		// The attributes of the lost nodes expire after 3 s. Pause the CIB daemon of node1 around that moment. The
		// pause must be short, or node1 would give up the DC role.
		c.pause(1500 * time.Millisecond)
		c.signalProcesses(1, "cibd", syscall.SIGSTOP)
		c.pause(1700 * time.Millisecond)
		if !hangsUntilMerge {
			c.signalProcesses(1, "cibd", syscall.SIGCONT)
			c.pause(2 * time.Second)
		}
		c.mergeAll()
		c.signalProcesses(1, "cibd", syscall.SIGCONT)
	})
}

func TestAttributesSurviveSimultaneousCrashOfDaemons(t *testing.T) {
	t.Parallel()
	for _, daemons := range []string{"messagingd", "crmd", "messagingd crmd"} {
		t.Run(daemons, func(t *testing.T) {
			c := clusterWithAttributes(t, 0, "")
			c.loadConfig(1, "property no-quorum-policy=stop")
			c.awaitIdle(1)
			for daemon := range strings.FieldsSeq(daemons) {
				c.signalProcesses(3, daemon, syscall.SIGKILL)
			}
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}

// This test checks that transient attributes survive if the CIB daemons of both nodes are down at the same time. A
// CIB daemon does not resume from a snapshot that is more than a minute old. After the long outage, each
// controller must therefore restore the attributes of its own node.
func TestAttributesSurviveOutageOfBothCIBDaemons(t *testing.T) {
	t.Parallel()
	type timing struct{ outage, gap time.Duration }
	for title, after := range map[string]timing{
		"short outage":               {40 * time.Second, 0},
		"short outage and late peer": {10 * time.Second, 6 * time.Second},
		"long outage":                {65 * time.Second, 3 * time.Second},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2)
			c.startWithSeparateDaemon(1, "cibd")
			c.startWithSeparateDaemon(2, "cibd")
			c.awaitOnline(1, 2)
			c.run(1, "attrd_updater -n connected -U 1")
			c.run(2, "attrd_updater -n connected -U 1")
			c.loadConfig(1, fenceDevice+needsAttribute)
			c.awaitIdle(1)
			c.signal(1, "cibd", syscall.SIGTERM)
			c.signal(2, "cibd", syscall.SIGTERM)
			c.pause(after.outage)
			c.startDaemons(1, "cibd")
			c.pause(after.gap)
			c.startDaemons(2, "cibd")
			c.wantInstances(2)
			c.wantNoInstanceStopped()
		})
	}
}
