// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// portAgent simulates a fabric switch or a shared disk. The file UNIT-NODE exists while NODE has access. The
// action "on" first waits while the file hold-UNIT-RUNNER exists, where RUNNER is the node that runs the agent. It
// then sleeps for the number of seconds in the file slow-UNIT-RUNNER.
const portAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|nodename|unit)=')"
self=${QUORATE_ROOT##*/}
case $action in
metadata) echo '<resource-agent name="fence_port"><parameters><parameter name="unit"/></parameters><actions>
<action name="on" automatic="1" @ON@/><action name="off"/><action name="status"/><action name="monitor"/>
</actions></resource-agent>'; exit ;;
status) [ -e "$unit-$nodename" ] || exit 2; exit 0 ;;
on)
	echo "$unit on $nodename by $self" >>calls.log
	while [ -e "hold-$unit-$self" ]; do sleep 0.1; done
	if [ -e "slow-$unit-$self" ]; then sleep "$(cat "slow-$unit-$self")"; fi
	touch "$unit-$nodename" ;;
off) rm -f "$unit-$nodename" ;;
*) exit 0 ;;
esac
echo "$(date +%T) $unit $action $nodename by $self, service on:" active-* >>ports.log
`

// portCluster starts three nodes with the given devices, and runs a service on node3. The service is slow to stop.
func portCluster(t *testing.T, onAttributes, devices string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_port", 0o755, strings.NewReplacer("@DIR@", c.dir, "@ON@", onAttributes).Replace(portAgent))
	}
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, devices+"\n"+service+" op stop timeout=120s"+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("slow-stop", 0o644, "90")
	c.write("calls.log", 0o644, "")
	c.write("ports.log", 0o644, "")
	return c
}

func portDevice(unit, params string) string {
	return fmt.Sprintf("primitive %s stonith:fence_port params unit=%[1]s pcmk_host_list=\"node1 node2 node3\" %s meta provides=unfencing\n",
		unit, params)
}

func (c *cluster) disconnectNode3() {
	c.dropPackets("ip saddr 127.0.0.13 meta l4proto udp")
	c.dropPackets("ip daddr 127.0.0.13 meta l4proto udp")
}

// checkNode3StaysCutOff waits until the service has been recovered on node1, and then watches node3 for the given
// period. The test fails if node3 regains access to the given storage unit and still runs the old copy of the
// service.
func (c *cluster) checkNode3StaysCutOff(unit string, period time.Duration) {
	c.t.Helper()
	c.awaitText("actions.log", "start node1")
	lab.For(c.t, period, "only one copy of the service has the disk", func() error {
		if _, err := os.Stat(c.path(unit + "-node3")); err == nil && len(c.activeNodes()) > 1 {
			return fmt.Errorf("node3 has its disk again, and the service runs on %v:\n%s", c.activeNodes(), c.read("ports.log"))
		}
		return nil
	})
	c.t.Log(c.read("ports.log"))
}

// This test checks that a node does not retry its own manual unfencing after it has lost quorum. An administrator
// requests the unfencing of node3 while node3 is a quorate member. Node3 is disconnected while node2 is running
// the fence agent. Node3 must not run the action "on" itself. The majority fences node3 in the meantime, and would
// not know that node3 has restored its own access.
func TestManualUnfencingIsNotRepeatedAfterLossOfQuorum(t *testing.T) {
	for title, client := range map[string]int{"control with the command on node1": 1, "command on node3": 3} {
		t.Run(title, func(t *testing.T) {
			c := portCluster(t, "", portDevice("fabric", "")+"location device fabric 100: node2")
			c.write("hold-fabric-node2", 0o644, "")
			c.write("slow-fabric-node3", 0o644, "8")
			c.spawn(client, "quorate", "stonith_admin", "--unfence", "node3")
			c.awaitText("calls.log", "on node3 by node2")
			c.disconnectNode3()
			c.check(os.Remove(c.path("hold-fabric-node2")))
			c.checkNode3StaysCutOff("fabric", 15*time.Second)
		})
	}
}

// This test checks that a manual unfencing does not continue with the next device after the target has lost
// quorum. The fencing level has two devices. As with fence_scsi, their action "on" runs on the target itself. An
// administrator on node1 requests the unfencing of node3, and node3 is disconnected while the first device is
// running.
func TestManualUnfencingStopsAfterLossOfQuorum(t *testing.T) {
	for title, unit := range map[string]string{"control that is lost during the last device": "b", "lost during the first device": "a"} {
		t.Run(title, func(t *testing.T) {
			c := portCluster(t, `on_target="1"`, portDevice("a", "pcmk_on_timeout=10s")+portDevice("b", "pcmk_on_timeout=25s")+
				"fencing_topology a,b")
			c.write("slow-a-node3", 0o644, "7")
			c.write("slow-b-node3", 0o644, "18")
			c.spawn(1, "quorate", "stonith_admin", "--unfence", "node3")
			c.awaitText("calls.log", unit+" on node3")
			c.disconnectNode3()
			c.checkNode3StaysCutOff("b", 18*time.Second)
		})
	}
}

func TestNodeWithoutQuorumRefusesManualUnfencing(t *testing.T) {
	c := portCluster(t, "", portDevice("fabric", ""))
	c.disconnectNode3()
	c.awaitText("actions.log", "start node1")
	c.awaitOutput(3, "crm_mon -1", "WITHOUT quorum")
	c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
	if out, err := c.try(3, "stonith_admin --unfence node3"); err == nil {
		t.Errorf("the request succeeded: %s", out)
	}
	c.checkNode3StaysCutOff("fabric", time.Second)
}

// This test checks that setting the node attribute "terminate" fences a node whose shutdown is waiting for a hung
// stop.
func TestTerminateAttributeFencesNodeDuringShutdown(t *testing.T) {
	for title, shutsDown := range map[string]bool{"control": false, "shutting down": true} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3))
			c.loadConfig(1, service+" op stop timeout=600s")
			c.awaitIdle(1)
			c.write("slow-stop", 0o644, "500")
			if shutsDown {
				c.check(c.running[supervisor{3, allDaemons}].Process.Signal(syscall.SIGTERM))
				c.awaitText("actions.log", "stop node3")
			}
			c.run(1, "crm_attribute -N node3 -n terminate -v true -l reboot")
			lab.Until(t, 20*time.Second, "node3 is fenced", c.fileContains("outlets.log", "a reboot 3"))
		})
	}
}

// This test checks that the shutdown of a node kills a fence agent that is still running on that node.
func TestNodeShutdownKillsRunningFenceAgent(t *testing.T) {
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
	}
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3, 4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, "primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_reboot_timeout=40s\n"+
		"location device bmc 100: node2\n"+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("stall-bmc", 0o644, "")
	c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
	c.awaitText("calls.log", "bmc reboot")
	c.stop(2)
	c.awaitText("outlets.log", "bmc reboot node3")
	c.checkNoMoreSwitching(func() { c.check(os.Remove(c.path("stalled-bmc"))) })
}
