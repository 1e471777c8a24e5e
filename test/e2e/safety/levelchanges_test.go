// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// powerStrip returns the configuration of a fence device that switches node3 at the given outlet of the given
// unit.
func powerStrip(id, unit string, outlet int) string {
	return fmt.Sprintf("primitive %s stonith:fence_outlets params unit=%s pcmk_host_map=node3:%d\n", id, unit, outlet)
}

// checkRecoveryFollowsPowerLoss waits until the service starts on node1. It then checks that all of the given
// supplies, such as "a3" for outlet 3 of unit a, have been off at the same time.
func (c *cluster) checkRecoveryFollowsPowerLoss(supplies ...string) {
	c.t.Helper()
	c.awaitText("actions.log", "start node1")
	c.pause(time.Second)
	off := map[string]bool{}
	for line := range strings.Lines(c.read("outlets.log")) {
		f := strings.Fields(line)
		off[f[0]+f[2]] = f[1] == "off"
		if !slices.ContainsFunc(supplies, func(s string) bool { return !off[s] }) {
			return
		}
	}
	c.t.Errorf("the service is active on %v, but %v were never off together:\n%s", c.activeNodes(), supplies, c.read("outlets.log"))
}

// This test checks that a device in a fencing level runs a second time if the device is reconfigured before the
// level has finished. After the first device has run, an administrator changes its outlet or its power strip. The
// first run switched the wrong outlet, so that run must not count.
func TestFencingLevelRerunsReconfiguredDevice(t *testing.T) {
	for title, before := range map[string]string{
		"unchanged":         powerStrip("first", "a", 3) + powerStrip("second", "b", 3),
		"units exchanged":   powerStrip("first", "b", 3) + powerStrip("second", "a", 3),
		"outlets corrected": powerStrip("first", "a", 4) + powerStrip("second", "b", 4),
	} {
		t.Run(title, func(t *testing.T) {
			const delay = " pcmk_delay_base=6s\n" // a parameter for the second device in the fencing level
			c := outletCluster(t, strings.TrimSpace(before)+delay+"fencing_topology node3: first,second")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("outlets.log", " off ")
			c.loadConfig(1, strings.TrimSpace(powerStrip("first", "a", 3)+powerStrip("second", "b", 3))+delay)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test adds a device to a fencing level while that level is in progress. The fencing must use the new device too.
// The device is added while either the first or the last of the original devices is running.
func TestFencingLevelInProgressUsesNewlyAddedDevice(t *testing.T) {
	for title, unit := range map[string]string{"first device": "a", "last device": "b"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+powerStrip("c", "c", 3)+"fencing_topology node3: a,b")
			c.write("stall-"+unit, 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("calls.log", unit+" off")
			c.loadConfig(1, "fencing_topology node3: a,b,c")
			c.pause(2 * time.Second)
			c.check(os.Remove(c.path("stalled-" + unit)))
			c.checkRecoveryFollowsPowerLoss("a3", "b3", "c3")
		})
	}
}

// This test checks that a schema upgrade keeps a fencing level with the index 10. Schemas before 4.0 allow any
// positive index, and the cluster uses such levels.
func TestSchemaUpgradeKeepsFencingLevelWithIndexTen(t *testing.T) {
	for title, upgrades := range map[string]bool{"old schema": false, "upgraded": true} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3))
			c.write("schema.xml", 0o644, `<cib validate-with="pacemaker-3.10"/>`)
			c.run(1, "cibadmin --modify --xml-file "+c.path("schema.xml"))
			c.write("levels.xml", 0o644, `<fencing-topology>
<fencing-level id="strips" target="node3" index="10" devices="a,b"/></fencing-topology>`)
			c.run(1, "cibadmin --create --scope configuration --xml-file "+c.path("levels.xml"))
			if upgrades {
				t.Log(c.try(1, "cibadmin --upgrade --force")) // The test also passes if the upgrade is refused.
			}
			t.Log(c.try(1, "crm_verify -LV"))
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks that both power supplies are off at the same time, regardless of how the value of
// stonith-action is spelled. The standard fence agents treat the action as case-insensitive. The cluster must
// therefore split "Reboot" into an "off" step and an "on" step, just as it splits "reboot".
func TestFencingActionIsCaseInsensitive(t *testing.T) {
	for _, action := range []string{"reboot", "Reboot", "poweroff"} {
		t.Run(action, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+"fencing_topology node3: a,b")
			agent := strings.NewReplacer("@DIR@", c.dir, "unit)=')", "unit)=' | tr A-Z a-z)").Replace(outletAgent)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, agent)
			}
			t.Log(c.try(1, "crm configure property stonith-action="+action))
			t.Log(c.try(1, "crm_verify -LV"))
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}
