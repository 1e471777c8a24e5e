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

// This test checks that a failed live migration to a remote node does not leave the service running on two nodes.
// The service migrates from node1 to the remote node node4. During the migration, an administrator refreshes the
// service and then shuts down the remote daemon on node4. The migrate_to action reports a failure, but the service
// nevertheless arrives on node4 while node1 is stopping it. The control case omits the refresh.
func TestFailedMigrationToDepartingRemoteNodeIsSafe(t *testing.T) {
	withControl(t, func(t *testing.T, refreshes bool) {
		c := newHookedCluster(t, hookedService+"op migrate_to timeout=90s meta allow-migrate=true\nlocation home svc 100: node1")
		c.awaitService(1)
		key := string(lab.NewKey())
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		}
		c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
		c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14")
		c.awaitText("actions.log", "monitor node4")
		c.awaitIdle(1)
		c.write("hook-migrate_to-node1", 0o644, awaitResume+"; exit 1")
		c.write("hook-stop-node1", 0o644, "sleep 3; mv active-node1 active-node4")
		c.loadConfig(1, "location far svc 200: node4")
		c.awaitCreation("ran-migrate_to-node1")
		if refreshes {
			c.run(1, "crm_resource --refresh -r svc")
		}
		c.pause(time.Second)
		c.signalProcesses(4, "remoted", syscall.SIGTERM)
		c.pause(2 * time.Second)
		c.write("resume", 0o644, "")
		c.awaitCreation("ran-stop-node1")
		c.pause(15 * time.Second)
		if active := c.activeNodes(); len(active) > 1 {
			t.Errorf("the service runs on %v\nactions: %q\n%s",
				active, c.read("actions.log"), c.run(1, "crm_mon -1f"))
		}
		t.Logf("active on %v after %d fencings; actions: %q", c.activeNodes(), c.fencings(), c.read("actions.log"))
	})
}

// This test checks that the cluster does not forget an interrupted migration to a remote node
// when the CIB's status section is lost. Maintenance mode begins while the service is
// migrating to the remote node node4, so migrate_from never runs. The cluster stack then
// restarts on all cluster nodes, which erases the status section. The remote daemon stops
// before node4 has been probed; the test prevents that probe with a node attribute. Node4 must
// be fenced before the service starts elsewhere.
func TestRemoteNodeRemembersInterruptedMigration(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1, 2, 3)
	c.startRemotedOnNode4()
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+remoteNode4+hookedService+"meta allow-migrate=true\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitText("actions.log", "monitor node4")
	c.awaitIdle(1)
	c.write("hook-migrate_to-node1", 0o644, awaitResume)
	c.loadConfig(1, "location far svc 200: node4")
	c.awaitCreation("ran-migrate_to-node1")
	c.run(1, "crm_attribute -n maintenance-mode -v true")
	c.run(1, "crm_attribute -N node4 -n resource-discovery-enabled -v false")
	c.write("resume", 0o644, "")
	c.awaitCreation("active-node4")
	c.awaitIdle(1)
	c.restartThreeStacks()
	c.awaitOutput(1, "crm_mon -1", "node4")
	c.signalProcesses(4, "remoted", syscall.SIGTERM)
	c.awaitOutput(1, "cibadmin -Q --xpath //node_state[@id='node4']", `in_ccm="false"`)
	c.run(1, "crm_attribute -n maintenance-mode -v false")
	c.awaitCreation("active-node1")
	if c.fencings() == 0 {
		t.Errorf("the service runs on %v, and node4 was not fenced\n%s", c.activeNodes(), c.run(1, "crm_mon -1f"))
	}
}
