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

// controllerAgent simulates the management controller of one machine. Like external/ipmi, it lists only the node in
// its parameter "hostname". It records each reset in outlets.log.
const controllerAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|hostname)=')"
case $action in
metadata) echo '<resource-agent name="fence_controller"><parameters><parameter name="hostname"/></parameters><actions>
<action name="off"/><action name="reboot"/><action name="list"/><action name="monitor"/></actions></resource-agent>' ;;
list) echo "$hostname" ;;
off | reboot) echo "$(date +%T.%3N) reset $hostname" >>outlets.log ;;
esac
`

// This test checks that the delay of a fence device applies only to the target of that device. The device that
// fences node1 has a delay, and the device that fences node2 has none. When the two-node cluster splits, node2
// must be fenced first, so that node1 survives.
func TestDeviceDelayDoesNotApplyToOtherTargets(t *testing.T) {
	const (
		first  = "\nprimitive fence-node1 stonith:fence_controller params hostname=node1 pcmk_delay_base=10s"
		second = "\nprimitive fence-node2 stonith:fence_controller params hostname=node2"
		static = first + " pcmk_host_list=node1" + second + " pcmk_host_list=node2"
	)
	for title, devices := range map[string]string{
		"configured lists": static,
		"reported lists":   first + second,
		"common levels":    static + "\nfencing_topology fence-node1 fence-node2",
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 2)
			for n := 1; n <= 2; n++ {
				c.write(name(n)+"/usr/sbin/fence_controller", 0o755, strings.ReplaceAll(controllerAgent, "@DIR@", c.dir))
			}
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.loadConfig(1, service+"\nlocation home svc 100: node1"+devices)
			c.awaitService(1)
			c.awaitIdle(1)
			t.Log(c.try(1, "crm_verify -LV"))
			c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
			c.dropPackets("ip saddr 127.0.0.12 ip daddr 127.0.0.11")
			c.awaitText("outlets.log", "reset")
			c.pause(time.Second) // Allow time for a reset of the other node.
			if log := c.read("outlets.log"); strings.Contains(log, "node1") {
				t.Errorf("the node that should survive was reset:\n%s", log)
			}
		})
	}
}

// This test checks that the fencing timeout is not extended if a fence agent is slow to return its metadata. The time
// that the executor spends waiting for the metadata must be deducted from that timeout.
func TestSlowMetadataActionDoesNotExtendFencingTimeout(t *testing.T) {
	for title, slow := range map[string]bool{"fast metadata": false, "slow metadata": true} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_reboot_timeout=10s
location device bmc 100: node2`)
			c.write("node2/usr/sbin/fence_outlets", 0o755, strings.NewReplacer("@DIR@", c.dir,
				"metadata) ", "metadata) while [ -e hold-metadata ]; do sleep 0.1; done; ").Replace(outletAgent))
			c.write("stall-bmc", 0o644, "")
			c.powerOff(3)
			c.awaitText("calls.log", "bmc reboot")
			began := time.Now()
			c.pause(200 * time.Millisecond)
			if slow {
				c.write("hold-metadata", 0o644, "")
			}
			c.signalProcesses(2, "lrmd", syscall.SIGKILL)
			c.awaitService(1)
			c.start(3)
			c.awaitService(3)
			t.Logf("node3 is back in service after %v", time.Since(began))
			c.checkNoMoreSwitching(func() { c.check(os.RemoveAll(c.path("hold-metadata"))) })
		})
	}
}

// This test checks that failed manual fencing requests do not delay or prevent automatic fencing. An administrator
// tests a broken device several times and then repairs it. When node3 fails afterward, its service must be
// recovered promptly.
func TestFailedManualFencingDoesNotDelayRecovery(t *testing.T) {
	for title, tests := range map[string]int{"no test": 0, "seven tests": 7} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, "primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_reboot_retries=1")
			c.write("broken-bmc", 0o644, "")
			for range tests {
				if _, err := c.try(1, "stonith_admin --reboot node3"); err == nil {
					t.Fatal("the broken device succeeded")
				}
			}
			c.check(os.Remove(c.path("broken-bmc")))
			c.run(1, "stonith_admin --cleanup --history *")
			c.powerOff(3)
			lab.Until(t, 30*time.Second, "the service is recovered", func() error {
				if err := c.runsOn(1)(); err != nil {
					return fmt.Errorf("%w\n%s", err, c.run(1, "crm_mon -1"))
				}
				return nil
			})
		})
	}
}

// This test checks that "crm configure load" does not drop any fencing levels from a file that has a separate
// fencing_topology line for each node. The command must either apply all the lines or reject the file.
func TestLoadingSeveralFencingTopologyLinesDropsNoLevel(t *testing.T) {
	for title, separator := range map[string]string{"one line": " ", "two lines": "\nfencing_topology "} {
		t.Run(title, func(t *testing.T) {
			devices := powerStrip("a-node3", "a", 3) + powerStrip("b-node3", "b", 3)
			c := outletCluster(t, devices+strings.ReplaceAll(devices, "3", "2"))
			c.write("levels.crm", 0o644, "fencing_topology node3: a-node3,b-node3"+separator+"node2: a-node2,b-node2\n")
			out, err := c.try(1, "crm configure load update "+c.path("levels.crm"))
			t.Log(out, c.run(1, "crm_verify -LV"))
			if err != nil && separator != " " {
				return
			}
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// A device with a host list must fence its target even if the agent's metadata action hangs.
func TestHungMetadataDoesNotPreventFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := outletCluster(t, "primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3")
		defer c.logStatusAtEnd(1)
		metadata := "metadata) exit 1; "
		if faulty {
			metadata = "metadata) sleep 40; "
		}
		for n := 1; n <= 2; n++ {
			c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.NewReplacer("@DIR@", c.dir, "metadata) ", metadata).Replace(outletAgent))
		}
		c.powerOff(3)
		lab.Until(t, 140*time.Second, "the service is recovered", c.runsOn(1))
	})
}

// This test checks that a fencing delay decides which node survives the split of a two-node
// cluster, even if each fence device takes 3 s to list its targets. Only the device that
// fences node1 has a delay, so node1 must survive.
func TestFencingDelayProtectsNodeDespiteSlowListAction(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 2, "token: 3000")
		for n := 1; n <= 2; n++ {
			c.write(name(n)+"/usr/sbin/fence_controller", 0o755,
				strings.NewReplacer("@DIR@", c.dir, "list) ", "list) sleep 3; ").Replace(controllerAgent))
		}
		c.start(1, 2)
		c.awaitOnline(1, 2)
		delay := "10s"
		if faulty {
			delay = "5s"
		}
		c.loadConfig(1, service+"\nprimitive fence-node1 stonith:fence_controller params hostname=node1 pcmk_delay_base="+delay+
			"\nprimitive fence-node2 stonith:fence_controller params hostname=node2")
		c.awaitIdle(1)
		c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
		c.dropPackets("ip saddr 127.0.0.12 ip daddr 127.0.0.11")
		c.awaitText("outlets.log", "reset")
		// The fake device does not stop its target, so node2 goes on to reset node1. Only the first reset counts.
		log := c.read("outlets.log")
		if first, _, _ := strings.Cut(log, "\n"); !strings.Contains(first, "reset node2") {
			t.Errorf("the node that should survive was reset first:\n%s", log)
		}
	})
}
