// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
)

// oddAgent is a fence agent that misbehaves in the way that its parameter "unit" selects. With unit=works, the
// agent succeeds, but leaves a child process that keeps the agent's output open.
const oddAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|plug|unit)=')"
case $action in
metadata) echo '<resource-agent name="fence_odd"><parameters><parameter name="plug"/><parameter name="unit"/></parameters>
<actions><action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
off | reboot)
	echo "$unit $plug" >>odd.log
	case $unit in
	killed) kill -9 $$ ;;
	polite) trap 'exit 0' TERM; sleep 600 & wait ;;
	works) sleep 600 & ;;
	esac ;;
esac
exit 0
`

func TestMisbehavingFenceAgentsDoNotCountAsSuccess(t *testing.T) {
	c := outletCluster(t, "primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=\"node1 node2\"")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_odd", 0o755, strings.ReplaceAll(oddAgent, "@DIR@", c.dir))
		c.write(name(n)+"/usr/sbin/fence_truncated", 0o755, strings.ReplaceAll(oddAgent, "@DIR@", c.dir))
	}
	c.loadConfig(1, `primitive truncated stonith:fence_truncated params unit=truncated pcmk_host_list=node3
primitive killed stonith:fence_odd params unit=killed pcmk_host_list=node3 pcmk_reboot_retries=1
primitive polite stonith:fence_odd params unit=polite pcmk_host_list=node3 pcmk_reboot_timeout=3s
primitive works stonith:fence_odd params unit=works pcmk_host_list=node3 pcmk_reboot_timeout=300s
fencing_topology node3: truncated killed polite works`)
	c.awaitIdle(1)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_truncated", 0o755, "")
	}
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	if log := c.read("odd.log"); !strings.HasSuffix(log, "works node3\n") {
		t.Errorf("the service was recovered before the working device ran:\n%s", log)
	}
	c.powerOff(3)

	// Remove the fence agent, and then stop the devices that use it. The stops must not cause any fencing.
	for n := 1; n <= 2; n++ {
		c.check(os.Remove(c.path(name(n), "usr/sbin/fence_odd")))
	}
	c.run(1, "crm resource stop killed polite works truncated")
	c.awaitIdle(1)
	if log := c.read("outlets.log"); log != "" {
		t.Errorf("a healthy node was fenced:\n%s", log)
	}
}

// This test checks that node2 does not run a fence device if the device is banned from node2 during the fencing
// delay.
func TestFenceDeviceDoesNotRunOnBannedNode(t *testing.T) {
	for _, when := range []string{"before", "during"} {
		t.Run(when+" the delay", func(t *testing.T) {
			c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=15s
location device bmc 100: node2`)
			c.write("node2/usr/sbin/fence_outlets", 0o755,
				strings.NewReplacer("@DIR@", c.dir, `>>outlets.log`, `from node2 >>outlets.log`).Replace(outletAgent))
			const ban = "crm_resource --ban --resource bmc --node node2"
			if when == "before" {
				c.run(1, ban)
				c.awaitIdle(1)
			}
			c.powerOff(3)
			c.awaitText("node1.log", "Requesting fencing")
			if when == "during" {
				c.run(1, ban)
				if c.read("outlets.log") != "" {
					t.Fatal("the delay ended before the ban")
				}
			}
			c.awaitText("outlets.log", "bmc reboot node3")
			if log := c.read("outlets.log"); strings.Contains(log, "from node2") {
				t.Errorf("the banned node ran the device: %s", log)
			}
		})
	}
}
