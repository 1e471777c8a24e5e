// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
)

func (c *cluster) cutOffNode4() {
	c.t.Helper()
	c.run(1, "stonith_admin --fence node4")
	c.awaitCreation("active-node1")
	c.awaitOutput(1, "cibadmin -Q -o nodes", "remote-cut-off")
	c.awaitIdle(1)
	c.clearSwitchAndAgentLogs()
}

func (c *cluster) clearSwitchAndAgentLogs() {
	c.write("ports.log", 0o644, "")
	c.write("actions.log", 0o644, "")
}

func (c *cluster) restartThreeStacks() {
	c.t.Helper()
	c.stop(3, 2, 1)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
}

func (c *cluster) saveConfigurationForLater() {
	c.write("backup.xml", 0o644, c.run(1, "cibadmin -Q -o configuration"))
}

func (c *cluster) restoreSavedConfiguration() {
	c.run(1, "cibadmin --replace -o configuration --xml-file "+c.path("backup.xml"))
}

// This test checks that a fenced remote node stays cut off from its disks if its connection resource is deleted
// and added again. Node4 is cut off while it runs a promoted instance. An administrator deletes the failing
// connection, restarts the cluster, and adds the connection again. The old promoted instance must not regain the
// disks.
func TestRemoteNodeStaysFencedAfterConnectionIsRecreated(t *testing.T) {
	for title, restart := range map[string]bool{"control": false, "restart": true} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, true)
			c.cutOffNode4()
			c.run(1, "crm -w resource stop node4")
			c.run(1, "crm_resource --delete -r node4 -t primitive")
			c.awaitIdle(1)
			if restart {
				c.restartThreeStacks()
				c.awaitCreation("active-node1")
			}
			c.write("slow-demote", 0o644, "4")
			c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}

// This test checks that a fenced remote node stays cut off from its disks after a backup is restored. Node4 is cut
// off while it runs a promoted instance, and the cluster is restarted in maintenance mode. An administrator then
// restores a configuration that was saved before the fencing. The old promoted instance must not regain the disks.
func TestRemoteNodeStaysFencedAfterBackupIsRestored(t *testing.T) {
	for title, restore := range map[string]bool{"control": false, "restore": true} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, true)
			c.saveConfigurationForLater()
			c.cutOffNode4()
			c.loadConfig(1, "property maintenance-mode=true")
			c.awaitIdle(1)
			c.restartThreeStacks()
			if restore {
				c.restoreSavedConfiguration()
			}
			c.loadConfig(1, "property maintenance-mode=false")
			c.checkNode4IsNotUnfencedUnderOldCopy()
		})
	}
}

// This test checks that an outdated remote-cut-off marker in a backup does not get a healthy remote node fenced.
// The backup is made while node4 is cut off from its disks. Node4 then reboots, is unfenced, and runs the service
// again. An administrator restores the backup, and later restarts the cluster in maintenance mode.
func TestOutdatedBackupDoesNotFenceHealthyRemoteNode(t *testing.T) {
	for title, whileCutOff := range map[string]bool{"control": false, "backup while cut off": true} {
		t.Run(title, func(t *testing.T) {
			c := remoteFabricCluster(t, false)
			c.saveConfigurationForLater()
			c.run(1, "stonith_admin --fence node4")
			c.awaitCreation("active-node1")
			c.awaitIdle(1)
			if whileCutOff {
				c.saveConfigurationForLater()
			}
			c.powerOff(4)
			c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
			c.run(1, "crm_resource --cleanup -r node4")
			c.awaitService(4)
			c.awaitIdle(1)
			c.restoreSavedConfiguration()
			c.awaitIdle(1)
			c.awaitService(4)
			c.clearSwitchAndAgentLogs()
			c.loadConfig(1, "property maintenance-mode=true")
			c.awaitIdle(1)
			c.restartThreeStacks()
			c.loadConfig(1, "property maintenance-mode=false")
			c.pause(10 * time.Second)
			if log := c.read("ports.log"); strings.Contains(log, " off node4 ") {
				t.Errorf("the healthy node4 was fenced:\n%s%s", log, c.run(1, "crm_mon -1"))
			}
		})
	}
}

// This test checks that a fenced remote node stays cut off from its disks if only its remote daemon restarts.
// Node4 is cut off while it runs a promoted instance. An administrator restarts the daemon without rebooting
// node4, and cleans up the connection resource. The old promoted instance must not regain the disks.
func TestRemoteNodeStaysFencedAfterDaemonRestart(t *testing.T) {
	c := remoteFabricCluster(t, true)
	c.cutOffNode4()
	for _, pid := range bare.Processes(c.path("node4"), "") {
		c.check(syscall.Kill(pid, syscall.SIGTERM))
	}
	c.pause(5 * time.Second)
	t.Log("left on node4:", bare.Processes(c.path("node4"), ""), "active on", c.activeNodes())
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.pause(time.Second)
	c.run(1, "crm_resource --cleanup -r node4")
	c.checkNode4IsNotUnfencedUnderOldCopy()
}

// This test checks that a fenced remote node stays cut off from its disks after a merge and a refresh. Node4 runs
// a promoted instance, and node3 runs the connection to node4. The network separates both nodes from the majority,
// which fences them. An administrator makes the service unmanaged, the network heals, and the administrator
// refreshes all resources. The old promoted instance must not regain the disks.
func TestRemoteNodeStaysFencedAfterMergeAndRefresh(t *testing.T) {
	c := remoteFabricCluster(t, true)
	c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op start timeout=3s op monitor interval=10s\n"+
		"location holder node4 100: node3\nproperty no-quorum-policy=freeze")
	c.awaitOutput(1, "crm_resource --locate -r node4", "node3")
	c.awaitIdle(1)
	c.awaitService(4)
	c.dropPackets("ip daddr 127.0.0.14 tcp flags syn")
	c.disconnectNode3()
	c.awaitCreation("active-node1")
	c.awaitIdle(1)
	c.run(1, "crm resource unmanage svc")
	c.awaitIdle(1)
	c.clearSwitchAndAgentLogs()
	c.heal()
	c.awaitOnline(1, 2, 3)
	c.pause(5 * time.Second)
	t.Log(c.try(1, "crm_resource --refresh"))
	c.checkNode4IsNotUnfencedUnderOldCopy()
}

// This test checks that the cluster does not unfence a remote node before it knows which resources run there. The
// remote node node4 is cut off from its disks. The test then stops the cluster, freezes node4, and starts the
// cluster again. While the connection to node4 is still starting, a CIB write causes another scheduler run. That
// run must not give node4 access to the disks.
func TestRemoteNodeStaysFencedWhileConnectionStarts(t *testing.T) {
	c := remoteFabricCluster(t, false)
	c.cutOffNode4()
	c.stop(3, 2, 1)
	for _, pid := range bare.Processes(c.path("node4"), "") {
		c.check(syscall.Kill(pid, syscall.SIGSTOP))
		// Ignore the error, because the process might already have been killed when the test ends.
		defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	}
	c.start(1, 2, 3)
	c.awaitOutput(1, "cibadmin -Q -o status", `operation_key="node4_start_0"`)
	c.loadConfig(1, "location far svc 1000: node4")
	c.checkNode4IsNotUnfencedUnderOldCopy()
}
