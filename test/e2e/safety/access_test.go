// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// statusAgent is a fence agent like diskAgent, but it also supports the "status" action. Its "off" action blocks
// as long as the file "hold-fencing" exists.
const statusAgent = `#!/bin/sh
cd @DIR@
in=$(cat)
node=$(echo "$in" | sed -n 's/^nodename=//p')
case $in in
*action=on*) touch key-$node; echo "on $node, service on:" active-* >>fencing.log ;;
*action=off*)
	echo "begins off $node" >>fencing.log
	while [ -e hold-fencing ]; do sleep 0.1; done
	rm -f key-$node ;;
*action=status*) [ -e key-$node ] || exit 2 ;;
*action=metadata*) echo '<resource-agent name="fence_disk"><parameters/><actions><action name="status"/>
<action name="on" on_target="1" automatic="1"/><action name="off"/><action name="monitor"/></actions></resource-agent>' ;;
esac
`

// startWithSharedDisk starts three nodes with storage fencing, waits until the service runs on node3, and clears the
// fencing log. It runs node1's controller separately from the other daemons, so that a test can restart it.
func startWithSharedDisk(t *testing.T, deviceParams, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(statusAgent, "@DIR@", c.dir))
	}
	c.startWithSeparateDaemon(1, "crmd")
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(2, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" `+deviceParams+
		" meta provides=unfencing\n"+service+preferNode3+"\n"+config)
	c.awaitService(3)
	c.awaitIdle(2)
	c.write("fencing.log", 0o644, "")
	c.write("actions.log", 0o644, "")
	return c
}

// checkUnfencedWithoutService waits until node3 is unfenced. It checks that the service had stopped on node3 before
// the node regained access to the disk.
func (c *cluster) checkUnfencedWithoutService() {
	c.t.Helper()
	lab.Until(c.t, 2*limit, "node3 is unfenced", c.fileContains("fencing.log", "on node3"))
	if log := c.read("fencing.log"); strings.Contains(log, "on node3, service on: active-node3") {
		c.t.Errorf("node3 was unfenced while the service ran there:\n%s", log)
	}
	c.awaitService(3)
}

// This test checks that the cluster unfences a node even if the node's fencing was wrongly reported as failed. The test
// kills node1's controller while the fence agent is fencing node3, so the fencing is reported as failed. The agent then
// finishes and revokes node3's access to the disk. The cluster must stop the service on node3 first, and then restore
// node3's access.
func TestNodeIsUnfencedAfterControllerCrashDuringFencing(t *testing.T) {
	c := startWithSharedDisk(t, "pcmk_off_timeout=10s pcmk_reboot_timeout=10s", "location monitor disk 100: node1")
	c.write("hold-fencing", 0o644, "")
	c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
	lab.Until(t, limit, "the agent runs", c.fileContains("fencing.log", "begins off node3"))
	c.signal(1, "crmd", syscall.SIGKILL)
	c.startDaemons(1, "crmd")
	c.awaitOutput(2, "stonith_admin --history node3 --verbose", "ailed")
	c.check(os.Remove(c.path("hold-fencing")))
	c.checkUnfencedWithoutService()
}

// This test checks that the cluster stops a service before it unfences the service's node, even if no fencing was
// recorded. In maintenance mode, the test stops the daemons on node3, removes node3's reservation key from the
// disk, and starts the daemons again. After the maintenance, the service must stop before node3 regains access to
// the disk.
func TestServiceStopsBeforeNodeRegainsDiskAccess(t *testing.T) {
	c := startWithSharedDisk(t, "", "")
	c.loadConfig(2, "property maintenance-mode=true")
	c.awaitIdle(2)
	c.stop(3)
	c.check(os.Remove(c.path("key-node3")))
	c.start(3)
	c.awaitOutput(2, "crm_mon -1", "svc is still active on node3 and must not regain access to the disks")
	if log := c.read("fencing.log"); log != "" {
		t.Errorf("the device acted in maintenance mode:\n%s", log)
	}
	c.loadConfig(2, "property maintenance-mode=false")
	c.checkUnfencedWithoutService()
}

// This test checks that a node without disk access can rejoin the cluster in maintenance mode. The test removes
// node3's reservation key, and then restarts node3's daemons twice. Each time, the status must say that the
// service is still active on node3. After the maintenance, the service must stop before node3 regains access to
// the disk.
func TestNodeWithoutDiskAccessRejoinsInMaintenanceMode(t *testing.T) {
	c := startWithSharedDisk(t, "", "")
	c.loadConfig(2, "property maintenance-mode=true")
	c.awaitIdle(2)
	c.check(os.Remove(c.path("key-node3")))
	for range 2 {
		c.stop(3)
		c.start(3)
		c.awaitOnline(3, 1, 2)
		c.awaitOutput(3, "crm_mon -1", "svc is still active on node3 and must not regain access to the disks")
	}
	c.loadConfig(2, "property maintenance-mode=false")
	c.checkUnfencedWithoutService()
}

// This test checks that a brief network partition does not restart the service. Node3, which runs the service, is
// isolated and is due to be fenced after a delay of 60 s. The network is repaired before that delay has passed.
func TestBriefPartitionDoesNotRestartService(t *testing.T) {
	c := startWithSharedDisk(t, "pcmk_delay_base=60s", "property no-quorum-policy=freeze")
	c.dropPackets("ip saddr 127.0.0.13 meta l4proto udp")
	c.dropPackets("ip daddr 127.0.0.13 meta l4proto udp")
	c.awaitOutput(2, "crm_mon -1", "UNCLEAN")
	c.pause(5 * time.Second) // Wait until the DC has deleted the attributes of node3, which it does after 3 s.
	c.heal()
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(2)
	if log := c.read("fencing.log") + c.read("actions.log"); strings.Contains(log, "on node3") || strings.Contains(log, "stop") {
		t.Errorf("the service was disturbed:\n%s", log)
	}
	c.awaitService(3)
}
