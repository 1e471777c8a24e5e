// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// restartCIBAroundOutage simulates a network outage, and starts the CIB daemon of node3, which the caller has
// stopped. The first argument selects whether the daemon starts before, during or after the outage.
func (c *cluster) restartCIBAroundOutage(when string, whileSplit func()) {
	if when == "before" {
		c.startDaemons(3, "cibd")
		c.pause(2 * time.Second)
	}
	c.splitAll()
	if when == "during" {
		c.startDaemons(3, "cibd")
	}
	c.pause(5 * time.Second)
	whileSplit()
	c.mergeAll()
	if when == "after" {
		c.startDaemons(3, "cibd")
	}
}

// This test checks that a restarted CIB daemon does not restore an old standby attribute from its snapshot. An
// administrator takes node3 out of standby while the CIB daemon of node3 is down. The daemon restarts before or
// during a network outage.
func TestRestartedCIBDaemonDoesNotRestoreOldStandby(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"freeze", "stop"} {
		for _, when := range []string{"before", "during"} {
			t.Run(policy+" "+when, func(t *testing.T) {
				c := clusterWithAttributes(t, 3, "cibd")
				c.loadConfig(1, "property no-quorum-policy="+policy)
				c.run(1, "crm_attribute -N node3 -l reboot -n standby -v on")
				c.awaitText("actions.log", "stop node3")
				c.awaitIdle(1)
				c.signal(3, "cibd", syscall.SIGTERM)
				c.run(1, "crm_attribute -N node3 -l reboot -n standby -v off")
				c.awaitText("actions.log", "start node3")
				c.write("actions.log", 0o644, "")
				c.restartCIBAroundOutage(when, func() {})
				c.wantInstances(3)
				if out := c.run(1, "attrd_updater -Q -N node3 -n standby"); !strings.Contains(out, `value="off"`) {
					t.Errorf("the standby is back: %s", out)
				}
				// If node3 is isolated before it has learned that its standby has ended, node3 behaves as a
				// standby node until the partitions merge.
				if policy == "freeze" && when == "before" {
					c.wantNoInstanceStopped()
				}
			})
		}
	}
}

// This test checks that an attribute that node3 deletes during a network outage stays deleted after the merge.
// This must hold even if the CIB daemon of node3 was down when the outage began.
func TestAttributeStaysDeletedAfterIsolatedCIBDaemonRestarts(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"before", "during"} {
		t.Run(when, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.loadConfig(1, "location healthy all rule -inf: defined broken")
			c.run(3, "attrd_updater -n broken -U 1")
			c.awaitText("actions.log", "stop node3")
			c.signal(3, "cibd", syscall.SIGTERM)
			c.restartCIBAroundOutage(when, func() { c.run(3, "attrd_updater -n broken -D") })
			c.wantInstances(3)
			if strings.Contains(c.run(1, "cibadmin -Q -o status"), "broken") {
				t.Error("the deleted attribute is back")
			}
		})
	}
}

// This test checks that node3 does not stop its resources in a network outage if maintenance mode was turned on
// while its CIB daemon was down. The outdated configuration on node3's disk must not override the maintenance
// mode.
func TestMaintenanceModeSurvivesRestartOfIsolatedCIBDaemon(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"before", "after"} {
		t.Run(when, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.loadConfig(1, "property no-quorum-policy=stop")
			c.awaitIdle(1)
			c.signal(3, "cibd", syscall.SIGTERM)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.pause(2 * time.Second)
			c.restartCIBAroundOutage(when, func() {})
			c.wantInstances(3)
			c.wantNoInstanceStopped()
		})
	}
}
