// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a node with an outdated CIB does not switch the wrong power outlet. While the CIB daemon
// of node2 is down, the outlet of node3 is changed from 4 to 3 in the configuration. Node3 hangs after that change
// has been acknowledged. Node2, which runs the fence device, must not switch outlet 4.
func TestNodeWithOutdatedCIBDoesNotPowerOffTheWrongOutlet(t *testing.T) {
	for title, tc := range map[string]struct{ outage, maintenance bool }{
		"control": {}, "short outage": {outage: true}, "long outage in maintenance": {true, true},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 5)
			for n := 1; n <= 5; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
			}
			c.start(1)
			c.awaitOnline(1)
			c.startWithSeparateDaemon(2, "cibd")
			c.start(3, 4, 5)
			c.awaitOnline(1, 2, 3, 4, 5)
			c.loadConfig(1, powerStrip("a", "a", 4)+"location strip a 100: node2\n"+service+preferNode3+"\nlocation spare svc 50: node1")
			c.awaitService(3)
			if tc.maintenance {
				c.awaitIdle(1)
				c.run(1, "crm node maintenance node2")
			}
			c.awaitIdle(1)
			if tc.outage {
				c.signal(2, "cibd", syscall.SIGTERM)
			}
			c.loadConfig(1, powerStrip("a", "a", 3))
			if tc.maintenance {
				c.pause(40 * time.Second)
			}
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("outlets.log", "reboot")
			t.Log(c.read("outlets.log"))
			c.awaitText("actions.log", "start node1")
			c.pause(time.Second)
			if log := c.read("outlets.log"); log != "a reboot 3\n" {
				t.Errorf("the service is active on %v after: %s", c.activeNodes(), log)
			}
		})
	}
}

// This test checks that a fencing uses a device that is added to the fencing level while the level is in progress.
// In one case, the new device replaces a device that has not run yet. In the control case, the new device is added
// and no device is removed.
func TestFencingLevelInProgressUsesReplacementDevice(t *testing.T) {
	for title, level := range map[string]string{"control": "a,b,c", "replaced": "a,c"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("c", "c", 3)+
				strings.TrimSpace(powerStrip("b", "b", 3))+" pcmk_delay_base=6s\nfencing_topology node3: a,b")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("outlets.log", "a off")
			c.loadConfig(1, "fencing_topology node3: "+level)
			c.checkRecoveryFollowsPowerLoss("a3", "c3")
		})
	}
}

// This test checks that a fence device stays in its fencing level after it is deleted and created again. The level
// has two power strips, and both must be off before the service is recovered.
func TestRecreatedDeviceStaysInFencingLevel(t *testing.T) {
	for title, recreates := range map[string]bool{"control": false, "recreated": true} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+"fencing_topology node3: a,b")
			if recreates {
				c.run(1, "crm resource stop b")
				c.awaitIdle(1)
				t.Log(c.try(1, "crm configure delete b"))
				c.loadConfig(1, powerStrip("b", "b", 3))
				c.run(1, "crm resource start b")
				t.Log(c.try(1, "crm_verify -LV"))
				c.awaitIdle(1)
			}
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks that a fence device cannot complete a fencing after the device has been removed from the
// target's topology. While device a is waiting for its delay (pcmk_delay_base), an administrator replaces it with
// device b. The service must not be recovered until device b has switched node3 off.
func TestDeviceRemovedFromTopologyCannotCompleteFencing(t *testing.T) {
	for title, command := range map[string]string{"control": "crm resource stop a", "removed": "crm_mon -1"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("b", "b", 3)+strings.TrimSpace(powerStrip("a", "a", 3))+
				" pcmk_delay_base=8s\nproperty stonith-action=off\nfencing_topology node3: a")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("node1.log", "Requesting fencing")
			c.loadConfig(1, "fencing_topology node3: b")
			c.run(1, command)
			c.checkRecoveryFollowsPowerLoss("b3")
		})
	}
}

// This test checks that a manual fencing uses a corrected outlet number, even on a node that has missed the
// correction. Node2 runs the fence device, and its CIB daemon hangs. An administrator changes the outlet of node3
// in pcmk_host_map from 4 to 3, and then fences node3. The device must switch outlet 3.
func TestManualFencingUsesCorrectedOutletWhileCIBDaemonHangs(t *testing.T) {
	for title, sig := range map[string]syscall.Signal{"control": syscall.SIGCONT, "hung": syscall.SIGSTOP} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 4)+"location strip a 100: node2")
			c.signalProcesses(2, "cibd", sig)
			c.loadConfig(1, powerStrip("a", "a", 3))
			c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
			c.awaitText("outlets.log", "reboot")
			if log := c.read("outlets.log"); log != "a reboot 3\n" {
				t.Errorf("the device switched the wrong outlet: %s", log)
			}
		})
	}
}
