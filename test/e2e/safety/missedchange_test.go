// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test changes the configuration while a fencing is in progress. Once the change is acknowledged, the fencing must
// use the new configuration. This must hold even if CIB updates do not reach the DC (node1), or do not reach the node
// that runs the fence device.
func TestFencingUsesNewConfigurationDespiteCIBDaemonOutage(t *testing.T) {
	t.Parallel()
	const broken = "fencing_topology node3: b a\n"
	wrongOutlet, rightOutlet := powerStrip("a", "a", 4), powerStrip("a", "a", 3)
	for title, tc := range map[string]struct {
		before, after string
		node          int    // the node whose CIB daemon fails
		stalled, want string // the device that runs during the change, and the expected next fence action
	}{
		"next level":    {wrongOutlet + powerStrip("b", "b", 3) + broken + "location strip a 100: node1", rightOutlet, 1, "b", "a reboot 3"},
		"running agent": {wrongOutlet + "location strip a 100: node1", rightOutlet, 1, "a", "a reboot 3"},
		"other runner":  {wrongOutlet + "location strip a 100: node2", rightOutlet, 2, "a", "a reboot 3"},
		"longer level": {
			rightOutlet + powerStrip("c", "c", 3) + "location strip a 100: node2\nfencing_topology node3: a",
			"fencing_topology node3: a,c", 1, "a", "c off 3",
		},
	} {
		for _, fault := range []string{"control", "hung", "stopped"} {
			t.Run(title+" "+fault, func(t *testing.T) {
				c := clusterWithSeparateCIBsOf(t, 5, tc.before+"\n"+service+preferNode3+"\nlocation spare svc 50: node4")
				c.awaitService(3)
				c.write("broken-b", 0o644, "")
				c.write("stall-"+tc.stalled, 0o644, "")
				c.signalProcesses(3, "", syscall.SIGSTOP)
				c.awaitCreation("stalled-" + tc.stalled)
				switch fault {
				case "hung":
					c.signalProcesses(tc.node, "cibd", syscall.SIGSTOP)
				case "stopped":
					c.signal(tc.node, "cibd", syscall.SIGTERM)
				}
				c.loadConfig(4, tc.after)
				c.inNamespace("rm", c.path("stalled-"+tc.stalled))
				c.awaitCreation("active-node4")
				log := c.read("outlets.log")
				if !strings.Contains(log, tc.want) || tc.stalled == "b" && strings.Contains(log, "a reboot 4") {
					t.Errorf("the service is active on %v after: %s", c.activeNodes(), log)
				}
			})
		}
	}
}

// This test checks that a fencing request does not use an outdated outlet number if the client runs on a DC whose
// CIB daemon hangs. Such a client sees the same outdated CIB as the DC.
func TestFencingUsesCurrentOutletWhileCIBDaemonHangsOnDC(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, powerStrip("a", "a", 4)+"location strip a 100: node1")
		if faulty {
			c.signalProcesses(1, "cibd", syscall.SIGSTOP)
		}
		c.loadConfig(2, powerStrip("a", "a", 3))
		c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
		c.pause(2 * time.Second)
		c.signalProcesses(1, "cibd", syscall.SIGCONT)
		c.awaitText("outlets.log", "reboot")
		if log := c.read("outlets.log"); !strings.HasPrefix(log, "a reboot 3\n") {
			t.Errorf("the device switched the wrong outlet: %s", log)
		}
	})
}
