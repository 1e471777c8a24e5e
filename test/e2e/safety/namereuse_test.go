// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const remoteNode4 = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=4s op start timeout=5s\n"

const withoutMessaging = "cibd,lrmd,pengined,transitiond,crmd"

// clusterWithSeparateRingOnNode4 returns a four-node cluster with fencing. On node4,
// messagingd runs under a separate "quorate run" process, so that a test can stop the other
// daemons while node4 stays in the ring.
func clusterWithSeparateRingOnNode4(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.startWithSeparateDaemon(4, "messagingd")
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	return c
}

// This test checks that a cluster node can be converted into a remote node. Each case performs
// the steps of the conversion in a different order. The test injects no fault.
func TestClusterNodeIsConvertedToRemoteInAnyOrder(t *testing.T) {
	t.Parallel()
	for title, steps := range map[string]string{
		"control":                     "ring unlist delete define",
		"still in the nodelist":       "ring delete define",
		"corosync stops last":         "delete define ring unlist",
		"corosync keeps running":      "delete define",
		"connection is defined first": "ring define unlist delete",
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithSeparateRingOnNode4(t)
			defer c.logNodes()
			c.signal(4, withoutMessaging, syscall.SIGTERM)
			c.awaitOnline(1, 2, 3)
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "ring":
					c.signal(4, "messagingd", syscall.SIGTERM)
				case "unlist":
					c.unlistNode4()
				case "delete":
					c.run(1, "cibadmin --delete --xpath //nodes/node[@id='4']")
				case "define":
					c.startRemotedOnNode4()
					c.loadConfig(1, remoteNode4+service+"\nlocation far svc rule 200: #uname eq node4")
				}
				c.checkAtMostOneInstance(2 * time.Second)
			}
			lab.Until(t, limit/2, "the service runs on the remote node", c.runsOn(4))
			c.awaitIdle(1)
			c.run(1, "crm_resource --move --resource svc --node node1")
			c.awaitServiceOnMember()
			c.checkAtMostOneInstance(3 * time.Second)
		})
	}
}

// clusterWithConvertedNode4 returns a cluster whose service runs on the remote node node4,
// which used to be a cluster node. If isInRing is true, node4 starts its messaging daemon
// again before its node entry is deleted from the CIB. The machine is then both a remote node
// and a member of the ring.
func clusterWithConvertedNode4(t *testing.T, isInRing bool) *cluster {
	t.Helper()
	c := clusterWithSeparateRingOnNode4(t)
	t.Cleanup(func() { t.Logf("fenced: %q, service on %v", c.read("fencing.log"), c.activeNodes()) })
	c.loadConfig(1, service+"\nlocation far svc rule 200: #uname eq node4")
	c.awaitService(4)
	c.awaitIdle(1)
	c.signal(4, withoutMessaging, syscall.SIGTERM)
	c.signal(4, "messagingd", syscall.SIGTERM)
	c.awaitService(1, 2, 3)
	c.pause(4 * time.Second) // Wait until the transient attributes of node4 have expired.
	if isInRing {
		c.startDaemons(4, "messagingd")
		c.awaitOutput(1, "corosync-quorumtool -l", "node4")
	}
	c.run(1, "crm configure delete node4")
	c.startRemotedOnNode4()
	c.loadConfig(1, remoteNode4)
	lab.Until(t, limit/2, "the service runs on the remote node", c.runsOn(4))
	c.checkAtMostOneInstance(3 * time.Second)
	return c
}

// This test checks that a service is stopped on a remote node before it moves away, even if the former cluster node
// of that name is still in the ring. No fault is injected.
func TestServiceCanLeaveRemoteNodeNamedAfterAClusterNode(t *testing.T) {
	t.Parallel()
	for title, isInRing := range map[string]bool{"control": false, "in the ring": true} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithConvertedNode4(t, isInRing)
			defer c.logNodes()
			c.run(1, "crm_resource --move --resource svc --node node1")
			c.awaitServiceOnMember()
			c.checkAtMostOneInstance(3 * time.Second)
		})
	}
}

// This test checks that a lost remote node is fenced. The remote node reuses the name of a former cluster node, which
// was still in the ring when the remote connection was defined.
func TestRemoteNodeNamedAfterAClusterNodeCanBeFenced(t *testing.T) {
	t.Parallel()
	for title, leavesRing := range map[string]bool{"leaves the ring": true, "stays in the ring": false} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithConvertedNode4(t, true)
			defer c.logNodes()
			if leavesRing {
				c.signal(4, "messagingd", syscall.SIGTERM)
				c.unlistNode4WithoutWaiting()
			}
			c.checkAtMostOneInstance(5 * time.Second)
			c.dropPackets("ip daddr 127.0.0.14 ip protocol tcp")
			c.awaitServiceOnMember()
			if c.fencings() == 0 {
				t.Errorf("the remote node was not fenced, and the service runs on %v", c.activeNodes())
			}
		})
	}
}

func (c *cluster) unlistNode4WithoutWaiting() {
	c.editNodeList([]string{listedNode4, ""}, 3, 2, 1)
	c.run(1, "corosync-cfgtool -R")
}

// This test checks that the DC discards the state of a former cluster node that leaves the
// ring late. Node4 leaves the ring only after it has been defined as a remote node. The test
// then puts node4 in standby, and the service must move. The standby attribute is transient,
// so the configuration does not change.
func TestServiceMovesAfterConvertedNodeLeavesRing(t *testing.T) {
	t.Parallel()
	for title, isInRing := range map[string]bool{"control": false, "left late": true} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithConvertedNode4(t, isInRing)
			defer c.logNodes()
			if isInRing {
				c.signal(4, "messagingd", syscall.SIGTERM)
			}
			c.unlistNode4WithoutWaiting()
			c.checkAtMostOneInstance(5 * time.Second)
			c.run(1, "crm_attribute --node node4 --name standby --update on --lifetime reboot")
			lab.Until(t, limit/2, "the service moves to a cluster node", c.runsOn(1, 2, 3))
		})
	}
}
