// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a deleted attribute does not come back when a node rejoins after a network outage. The
// attribute of node3 is deleted while the CIB daemon of node3 is down, so the copy of the CIB in node3's
// controller still has the attribute.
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

// This test checks that the transient attributes of node3 survive a network outage, even if the CIB daemon of
// node3 stops during the outage. The cases cover a plain attribute, a dampened attribute (such as the ping agent
// sets), and a utilization attribute (which is stored in a separate attribute set).
func TestAllAttributeKindsSurviveNetworkOutage(t *testing.T) {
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

// This test checks that a node does not return to standby after a network outage. An administrator has taken the
// node out of standby while its CIB daemon was down.
func TestRejoinDoesNotPutNodeBackInStandby(t *testing.T) {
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
