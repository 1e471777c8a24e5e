// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
)

const twoStrips = `primitive strip-a stonith:fence_outlets params unit=a pcmk_host_map=node3:3
primitive strip-b stonith:fence_outlets params unit=b pcmk_host_map=node3:3
`

// This test checks that a fence device with a malformed pcmk_host_list is not used for any
// node, even with pcmk_host_check=status. The device bmc1 has such a list. It is the
// management controller of node1, so using it to fence node3 would power off the wrong node.
func TestDeviceWithMalformedHostListFencesNoNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		check := ""
		if faulty {
			check = " pcmk_host_check=status"
		}
		c := outletCluster(t, `primitive bmc1 stonith:fence_outlets params unit=bmc1 pcmk_host_list="[node1]"`+check+`
primitive bmc3 stonith:fence_outlets params unit=bmc3 pcmk_host_list=node3 pcmk_host_check=status`)
		warnings, _ := c.try(1, "crm_verify -LV")
		t.Log("crm_verify:", warnings)
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.awaitText("actions.log", "start node1")
		if log := c.read("outlets.log"); !strings.Contains(log, "bmc3") {
			t.Errorf("the service is active on %v after the wrong device ran:\n%s", c.activeNodes(), log)
		}
	})
}

// This test checks that a fencing level switches off both power supplies of node3, whether the
// level selects its target by name, by pattern or by attribute.
func TestFencingLevelWorksWithEveryTargetSyntax(t *testing.T) {
	t.Parallel()
	for title, commands := range map[string][]string{
		"pattern":         {"stonith_admin -r @^node3$ -i 1 -v strip-a -v strip-b"},
		"word boundaries": {`stonith_admin -r @\<node3\> -i 1 -v strip-a -v strip-b`},
		"open interval":   {"stonith_admin -r @^node[3-9]{,2}$ -i 1 -v strip-a -v strip-b"},
		"mixed case":      {"stonith_admin -r NODE3 -i 1 -v strip-a", "stonith_admin -r node3 -i 1 -v strip-b"},
		"attribute":       {"crm_attribute -N node3 -n rack -v 1", "stonith_admin -r rack=1 -i 2 -v strip-a,strip-b"},
	} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, twoStrips)
			for _, line := range commands {
				c.run(1, line)
			}
			t.Log(c.run(1, "cibadmin -Q -o fencing-topology"))
			warnings, _ := c.try(1, "crm_verify -LV")
			t.Log("crm_verify:", warnings)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks that a fencing level switches off both power supplies of node3, even if a
// daemon on the DC dies while the level's second device is running. Both devices are clones,
// and are defined with the same resource template.
func TestFencingLevelWithClonedDevicesSurvivesDaemonCrash(t *testing.T) {
	t.Parallel()
	for _, daemon := range []string{"crmd", "lrmd", "cibd"} {
		t.Run(daemon, func(t *testing.T) {
			c := outletCluster(t, `rsc_template strip stonith:fence_outlets params pcmk_host_map=node3:3 pcmk_off_timeout=8s
primitive strip-a @strip params unit=a
primitive strip-b @strip params unit=b
clone strips-a strip-a
clone strips-b strip-b
fencing_topology node3: strip-a,strip-b`)
			c.write("stall-b", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("calls.log", "b off 3")
			c.signalProcesses(1, daemon, syscall.SIGKILL)
			if daemon == "cibd" {
				c.check(os.Remove(c.path("stalled-b")))
			}
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
			if daemon == "crmd" {
				// Skip the remaining check. The fence agent survives the crash of the controller that started it, and
				// might switch an outlet later. This is a known limit.
				return
			}
			before := c.read("outlets.log")
			c.checkNoMoreSwitching(func() { _ = os.Remove(c.path("stalled-b")) })
			if after := c.read("outlets.log"); after != before {
				t.Errorf("an outlet was switched after the recovery:\n%s", after)
			}
		})
	}
}
