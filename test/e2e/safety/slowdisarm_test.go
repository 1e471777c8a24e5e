// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that an administrator can turn watchdog fencing off again on a node with a slow watchdog driver.
// Feeding the watchdog of node3 takes 1.2 s each time. That is harmless, because the watchdog's timeout is 10 s.
// However, the controller does not wait that long for the answer to its request. The node therefore reports that it
// cannot be fenced by its watchdog, although the device is armed. In the control case, the administrator leaves
// watchdog fencing on.
func TestSlowWatchdogCanBeDisabledWithoutReset(t *testing.T) {
	bin := slowDriverPrograms(t)
	withControl(t, func(t *testing.T, disables bool) {
		c := watchdogClusterOnLastNode(t, bin, 3, "")
		c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 0")
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog-promise -N node3", "false")
		c.pause(2 * time.Second)
		c.write("node3/watchdog-delay", 0o644, "1200ms")
		c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 20s")
		c.awaitText("node3.log", "this node cannot be fenced by its watchdog")
		c.pause(5 * time.Second)
		if disables {
			c.run(1, "crm_attribute -n stonith-watchdog-timeout -v 0")
		}
		c.pause(15 * time.Second)
		if log := c.read("node3.log"); strings.Contains(log, resetMessage) {
			lines := strings.Split(log, "\n")
			t.Errorf("node3 was reset although it has quorum:\n%s", strings.Join(lines[max(len(lines)-12, 0):], "\n"))
		}
	})
}

// This test checks that an idle SBD node with a slow watchdog driver can stop its stack. Feeding the watchdog of node3
// takes 1 s each time. That is harmless, because the watchdog's timeout is 5 s. However, each health report from the
// controller makes lrmd feed the watchdog, so the answer to the report always arrives too late. In the control case,
// feeding takes 0.1 s.
func TestSBDNodeWithSlowWatchdogStopsWithoutReset(t *testing.T) {
	bin := slowDriverPrograms(t)
	for title, delay := range map[string]string{"control": "100ms", "slow": "1s"} {
		t.Run(title, func(t *testing.T) {
			c := newSBDCluster(t, bin, 3, []string{"a"})
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitService(1, 2)
			c.stopPacemaker(3)
			c.write("node3/watchdog-delay", 0o644, delay)
			c.startPacemaker(3)
			c.awaitOutput(1, "crm_mon -1", "node3: standby\n")
			c.checkNotReset(3, 10*time.Second)
			c.stopPacemaker(3)
			c.checkStoppedUnarmed(3)
		})
	}
}
