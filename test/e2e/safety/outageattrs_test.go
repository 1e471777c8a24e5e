// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// The controller's copy of the CIB does not show what changed after its CIB daemon went down.
func TestJoinDoesNotRestoreDeletedAttribute(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"before", "during"} {
		t.Run("deleted "+when+" the outage", func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.run(1, "crm_attribute -N node3 -l reboot -n in-sync -v 1")
			c.pause(3 * time.Second)
			const remove = "crm_attribute -N node3 -l reboot -n in-sync -D"
			if when == "before" {
				c.run(1, remove)
				c.pause(3 * time.Second)
			}
			c.signal(3, "cibd", syscall.SIGTERM)
			if when == "during" {
				c.run(1, remove)
			}
			c.splitAll()
			c.pause(3500 * time.Millisecond)
			c.mergeAll()
			c.pause(time.Second)
			c.startDaemons(3, "cibd")
			c.pause(8 * time.Second)
			if strings.Contains(c.run(1, "cibadmin -Q -o status"), "in-sync") {
				t.Error("the deleted attribute is back")
			}
			if c.fencings() > 0 {
				t.Error("a node was fenced")
			}
		})
	}
}

// The ping agent sets its attribute with a delay, and transient utilization has a set of its own.
func TestEveryKindOfAttributeSurvivesAnOutage(t *testing.T) {
	t.Parallel()
	for title, update := range map[string]string{
		"plain":       "-n connected -U 1",
		"delayed":     "-n connected -B 1 -d 5s",
		"utilization": "-n cpu -U 4 -z",
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.run(3, "attrd_updater "+update)
			c.pause(6 * time.Second)
			sets := func() int { return strings.Count(c.run(1, "cibadmin -Q -o status"), "<utilization") }
			before := sets()
			c.splitAll()
			c.pause(3500 * time.Millisecond)
			c.signal(3, "cibd", syscall.SIGTERM)
			c.mergeAll()
			c.pause(time.Second)
			c.startDaemons(3, "cibd")
			c.wantInstances(3)
			c.wantNoInstanceStopped()
			if after := sets(); after != before {
				t.Errorf("%d utilization sets remain of %d", after, before)
			}
		})
	}
}

// The administrator ends a standby while the node's CIB daemon is down. A network outage must not bring it back.
func TestJoinDoesNotRestoreEndedStandby(t *testing.T) {
	for title, splits := range map[string]bool{"control": false, "outage": true} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithAttributes(t, 3, "cibd")
			c.run(1, "crm configure delete net")
			c.run(1, "crm_attribute -N node3 -l reboot -n standby -v on")
			c.pause(3 * time.Second)
			c.signal(3, "cibd", syscall.SIGTERM)
			c.run(1, "crm_attribute -N node3 -l reboot -n standby -v off")
			c.awaitText("actions.log", "start node3")
			c.write("actions.log", 0o644, "")
			if splits {
				c.splitAll()
				c.pause(3500 * time.Millisecond)
				c.mergeAll()
				c.pause(time.Second)
			}
			c.startDaemons(3, "cibd")
			c.pause(8 * time.Second)
			c.wantNoInstanceStopped()
			if len(c.activeNodes()) != 3 {
				t.Errorf("instances on %v:\n%s", c.activeNodes(), c.run(1, "crm_mon -1"))
			}
		})
	}
}
