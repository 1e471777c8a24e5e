// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// reservationCluster starts three nodes with Debian's fence_scsi and a service on node3.
func reservationCluster(t *testing.T, params, meta string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.installSCSIAgent(n)
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "primitive disk stonith:fence_scsi params devices="+c.path("shared")+" "+params+
		` pcmk_host_list="node1 node2 node3" meta provides=unfencing`+"\n"+service+" "+meta+preferNode3+
		"\nlocation spare svc 50: node1\nlocation device disk 100: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// checkTakeoverFollowsRevocation checks that no other node takes over the service until
// node3's reservation key has been revoked. As long as node3 has its key, the service must not
// be active on two nodes, and the status must show node3 as unclean.
func (c *cluster) checkTakeoverFollowsRevocation() {
	c.t.Helper()
	c.pause(20 * time.Second)
	c.t.Log(c.try(1, "stonith_admin --history node3"))
	c.t.Log("at the end:", c.keyOwners(), c.activeNodes())
	if len(c.activeNodes()) > 1 && strings.Contains(c.keyOwners(), "node3") {
		c.t.Errorf("the service is active on %v, and the disk has the keys %s", c.activeNodes(), c.keyOwners())
	}
	if status := c.run(1, "crm_mon -1"); strings.Contains(c.keyOwners(), "node3") && !strings.Contains(status, "node3: UNCLEAN") {
		c.t.Errorf("node3 still has its key, but is not shown as unclean:\n%s", status)
	}
}

// This test checks that fencing stays safe after a change of the SCSI reservation keys. While all nodes are
// online, the test sets key_value=hash on the fence_scsi device, which changes the key of every node. The test
// then freezes node3. If node3 still used its old key, fencing would not cut it off from the disk. The fence agent
// would look only for the new key, and would report success because that key is not registered.
func TestFencingIsSafeAfterReservationKeyChange(t *testing.T) {
	for title, tc := range map[string]struct{ meta, before, after string }{
		"control":          {},
		"requires fencing": {meta: "meta requires=fencing"},
		"node maintenance": {before: "crm node maintenance node3"},
		"maintenance mode": {before: "crm_attribute -n maintenance-mode -v true", after: "crm_attribute -n maintenance-mode -v false"},
		"unmanaged":        {before: "crm resource unmanage svc", after: "crm resource manage svc"},
	} {
		t.Run(title, func(t *testing.T) {
			c := reservationCluster(t, "", tc.meta)
			if tc.before != "" {
				c.run(1, tc.before)
			}
			t.Log("at first:", c.keyOwners())
			t.Log(c.run(1, "crm resource param disk set key_value hash"))
			c.pause(5 * time.Second)
			c.awaitIdle(1)
			t.Log("after the change:", c.keyOwners(), c.activeNodes())
			t.Log(c.try(1, "crm_verify -LV"))
			c.signalProcesses(3, "", syscall.SIGSTOP)
			if tc.after != "" {
				c.awaitOnline(1, 2)
				c.run(1, tc.after)
			}
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// This test checks that fencing stays safe if a node is lost while the reservation keys are being changed. A node
// registers its new key only after its resources have stopped. If the node is lost before then, it still has
// access through the old key, so the fencing must fail rather than report success.
func TestFencingIsSafeDuringReservationKeyChange(t *testing.T) {
	const change = "crm resource param disk set key_value hash"
	hangInStop := func(c *cluster, command string) {
		c.write("slow-stop", 0o644, "10")
		c.run(1, command)
		c.awaitText("actions.log", "stop node3")
		c.signalProcesses(3, "", syscall.SIGSTOP)
	}
	for title, steps := range map[string]func(*cluster){
		"control":             func(c *cluster) { hangInStop(c, "crm resource param disk set power_timeout 30") },
		"lost while stopping": func(c *cluster) { hangInStop(c, change) },
		"lost before the change": func(c *cluster) {
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitOnline(1, 2)
			c.run(1, change)
			c.run(1, "crm_attribute -n maintenance-mode -v false")
		},
		"stopped resources": func(c *cluster) {
			c.run(1, "crm -w resource stop svc")
			c.run(1, "crm -w resource param disk set key_value hash")
			c.run(1, "crm -w resource start svc")
			c.signalProcesses(3, "", syscall.SIGSTOP)
		},
		"unmanaged dependent": func(c *cluster) {
			c.loadConfig(1, "primitive app ocf:test:service params mark=app\nlocation place app inf: node2\norder first Mandatory: svc app")
			c.awaitIdle(1)
			c.run(1, "crm resource unmanage app")
			c.run(1, change)
			c.pause(8 * time.Second)
			c.t.Log("after the change:", c.keyOwners(), c.activeNodes(), c.run(1, "crm_mon -1"))
			c.signalProcesses(3, "", syscall.SIGSTOP)
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := reservationCluster(t, "", "")
			steps(c)
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// This test checks that fencing stays safe after an attempt to rename the cluster with a reload of corosync.conf.
// The fence agent derives the reservation keys partly from the cluster name, so the reload must not change the
// name that the agent reads.
func TestFencingIsSafeAfterReloadWithNewClusterName(t *testing.T) {
	c := reservationCluster(t, "key_value=hash", "")
	for n := 1; n <= 3; n++ {
		conf := name(n) + "/etc/corosync/corosync.conf"
		c.write(conf, 0o644, strings.Replace(c.read(conf), "cluster_name: safety", "cluster_name: other", 1))
	}
	t.Log(c.try(1, "corosync-cfgtool -R"))
	c.pause(3 * time.Second)
	t.Log(c.run(1, "corosync-cmapctl totem.cluster_name"))
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.checkTakeoverFollowsRevocation()
}
