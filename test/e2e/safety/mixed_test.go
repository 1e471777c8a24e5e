// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// TestMixedReleaseClusterSurvivesFaults injects faults into clusters with mixed versions. Some
// nodes run the latest release, and the others run this build.
func TestMixedReleaseClusterSurvivesFaults(t *testing.T) {
	old := releasePrograms(t)
	for name, test := range map[string]func(t *testing.T, old string){
		"a failure on a remote node is recovered":        mixedRemoteFailure,
		"a failure after a new interval is recovered":    mixedRemoteFailureAfterNewInterval,
		"a parameter change restarts an instance once":   mixedParameterChange,
		"the survivor of two nodes keeps its write":      mixedSurvivorOfTwo,
		"two split nodes keep the only write":            mixedSplitOfTwo,
		"writes survive power losses between the builds": mixedPowerLoss,
	} {
		t.Run(name, func(t *testing.T) { test(t, old) })
	}
}

// startFrom starts nodes with the programs in the directory bin.
func (c *cluster) startFrom(bin string, nodes ...int) {
	defer func(usual string) { c.bin = usual }(c.bin)
	c.bin = bin
	c.start(nodes...)
}

// remoteCluster starts three cluster nodes and one remote node, node4. This build runs on node1
// (the DC) and node2, and the old release runs on node3. The remote connection resource for node4
// runs on node2.
func remoteCluster(t *testing.T, old string) *cluster {
	c := newCluster(t, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1)
	c.awaitFirstDC()
	c.start(2)
	c.startFrom(old, 3)
	c.spawn(4, filepath.Join(old, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+`primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=30s timeout=10s
location first node4 100: node2
location second node4 50: node3`)
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	c.awaitIdle(1)
	return c
}

// stopConnectionHost stops node2, which runs the connection to the remote node. This imitates an
// upgrade or downgrade of node2. The connection then moves to node3.
func (c *cluster) stopConnectionHost() {
	c.stop(2)
	c.awaitOutput(1, "crm_resource --locate -r node4", "node3")
	c.awaitIdle(1)
}

func mixedRemoteFailure(t *testing.T, old string) {
	c := remoteCluster(t, old)
	c.loadConfig(1, service+" op monitor interval=1s\nlocation home svc inf: node4")
	c.awaitService(4)
	c.awaitIdle(1)
	crash := func() {
		c.pause(2 * time.Second)
		c.check(os.Remove(c.path("active-node4")))
		lab.Until(t, 40*time.Second, "the service is recovered", c.runsOn(4))
		c.awaitIdle(1)
	}
	crash()
	c.stopConnectionHost()
	crash()
}

const promotableAgent = `#!/bin/sh
cd @DIR@
file=db-${QUORATE_ROOT##*/}
[ $1 = monitor ] || echo "$1 ${QUORATE_ROOT##*/}" >>db.log
case $1 in
meta-data) echo '<resource-agent name="db"><version>1.1</version><parameters><parameter name="size"><content type="string"/></parameter></parameters><actions><action name="promote" timeout="20s"/><action name="demote" timeout="20s"/></actions></resource-agent>' ;;
start | demote) echo 0 >"$file" ;;
promote) echo 8 >"$file" ;;
stop) rm -f "$file" ;;
monitor) exit "$(cat "$file" 2>/dev/null || echo 7)" ;;
esac
`

func mixedParameterChange(t *testing.T, old string) {
	c := remoteCluster(t, old)
	c.write("ocf/test/db", 0o755, strings.ReplaceAll(promotableAgent, "@DIR@", c.dir))
	c.run(1, "crm_attribute -N node4 -n master-db -v 100 -l forever")
	c.loadConfig(1, `primitive db ocf:test:db params size=1 op monitor interval=2s role=Promoted op monitor interval=3s role=Unpromoted
clone dbs db meta promotable=true clone-max=1
location home dbs inf: node4`)
	lab.Until(t, limit, "the instance is promoted", c.fileContains("db-node4", "8"))
	c.awaitIdle(1)
	c.stopConnectionHost()
	before := strings.Count(c.read("db.log"), "stop node4")
	c.run(1, "crm_resource -r db -p size -v 2")
	for _, v := range []string{"1", "2", "3", "4"} { // These changes only serve to trigger the scheduler.
		c.pause(2 * time.Second)
		c.run(1, "crm_attribute -N node1 -n unrelated -v "+v)
	}
	c.pause(2 * time.Second)
	if n := strings.Count(c.read("db.log"), "stop node4") - before; n != 1 {
		t.Errorf("the healthy instance was stopped %d times, want once", n)
	}
}

// mixedSurvivorOfTwo checks that a quorate node's CIB write survives the return of a fenced node. Node1 fences node2.
// Node2 then reboots while the network is down, and accepts two writes without quorum. Meanwhile, node1 accepts one
// write with quorum. The write on node1 must survive when the partitions merge.
func mixedSurvivorOfTwo(t *testing.T, old string) {
	c := newCluster(t, 2)
	c.startWithSeparateDaemon(1, "cibd")
	c.pause(2 * time.Second)
	c.startFrom(old, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service)
	c.awaitIdle(1)
	c.powerOff(2)
	lab.Until(t, limit, "node2 is fenced", c.fileContains("fencing.log", "fenced"))
	c.awaitIdle(1)
	c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12 drop; ip saddr 127.0.0.12 ip daddr 127.0.0.11")
	c.startFrom(old, 2)
	c.awaitOutput(2, "crm_mon -1", "partition WITHOUT quorum")
	c.run(2, "crm_attribute -n batch-limit -v 5")
	c.run(2, "crm_attribute -n batch-limit -v 6")
	c.restartCIB()
	c.run(1, "crm_attribute -n migration-limit -v 7")
	c.pause(5 * time.Second)
	c.heal()
	c.awaitOnline(1, 2)
	if !strings.Contains(c.run(1, "cibadmin -Q -o crm_config"), "migration-limit") {
		t.Errorf("the write that was acknowledged with quorum is lost:\n%s", c.run(1, "crm_mon -1"))
	}
}

// mixedSplitOfTwo checks that a CIB write survives a temporary network split between two nodes. During the split,
// only node1 writes to its CIB. The partitions merge again before the fence device responds.
func mixedSplitOfTwo(t *testing.T, old string) {
	c := newCluster(t, 2)
	c.startWithSeparateDaemon(1, "cibd")
	c.pause(2 * time.Second)
	c.startFrom(old, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12 drop; ip saddr 127.0.0.12 ip daddr 127.0.0.11")
	c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
	c.restartCIB()
	c.run(1, "crm_attribute -n migration-limit -v 7")
	c.pause(5 * time.Second)
	c.heal()
	c.awaitOnline(1, 2)
	if !strings.Contains(c.run(1, "cibadmin -Q -o crm_config"), "migration-limit") {
		t.Errorf("the write that was acknowledged with quorum is lost:\n%s", c.run(1, "crm_mon -1"))
	}
}

func mixedPowerLoss(t *testing.T, old string) {
	c := newCluster(t, 3)
	for i, bin := range []string{c.bin, old, c.bin, old} {
		c.startFrom(bin, 1, 2, 3)
		c.awaitOnline(1, 2, 3)
		for j := range i {
			c.run(1, "crm_attribute -G -n written"+name(j))
		}
		c.run(2, "crm_attribute -v 1 -n written"+name(i))
		c.powerOff(1, 2, 3)
	}
}

// mixedRemoteFailureAfterNewInterval is like mixedRemoteFailure, but changes the monitor interval after a first
// failure. The remote executor then still holds a failed result for the monitor with the old interval, which is
// not in the configuration anymore.
func mixedRemoteFailureAfterNewInterval(t *testing.T, old string) {
	c := remoteCluster(t, old)
	c.loadConfig(1, service+" op monitor interval=1s\nlocation home svc inf: node4")
	c.awaitService(4)
	c.awaitIdle(1)
	// Make the service fail while it is unmanaged, and then change its monitor interval.
	c.run(1, "crm_resource -r svc --meta -p is-managed -v false")
	c.check(os.Remove(c.path("active-node4")))
	c.awaitOutput(1, "crm_mon -1 -f", "fail-count=1")
	c.loadConfig(1, service+" op monitor interval=2s meta is-managed=true")
	c.awaitService(4)
	c.awaitIdle(1)
	c.stopConnectionHost()
	c.check(os.Remove(c.path("active-node4")))
	lab.Until(t, 40*time.Second, "the service is recovered", c.runsOn(4))
}

// restartCIB restarts the CIB daemon of node1, and waits until the CIB shows quorum again.
func (c *cluster) restartCIB() {
	c.signal(1, "cibd", syscall.SIGKILL)
	c.startDaemons(1, "cibd")
	c.awaitOutput(1, "crm_mon -1", "partition with quorum")
}
