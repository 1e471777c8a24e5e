// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"testing"
)

// systemd marks these units as failed although their ExecStop= commands succeed. They must move both when
// their node goes into standby and when its stack stops.
func TestOneshotUnitMovesIfOnlyItsCleanupFails(t *testing.T) {
	units := map[string]string{
		"leftover": "ExecStart=/bin/sh -c 'trap \"\" TERM; sleep infinity &'\nTimeoutStopSec=3",
		"post":     "ExecStopPost=/bin/false",
	}
	c := newCluster(t, 2)
	first, second := c.Node(1), c.Node(2)
	resources := ""
	for name, settings := range units {
		text := fmt.Sprintf("[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\nExecStop=/bin/true\n%s\n", settings)
		for _, n := range c.members() {
			if err := n.WriteFile("/etc/systemd/system/"+name+".service", 0o644, text); err != nil {
				t.Fatal(err)
			}
		}
		resources += fmt.Sprintf(`<primitive id="%s" class="systemd" type="%[1]s"/>`, name)
	}
	c.start(first, second)
	c.awaitOnline(first, second)
	c.run(first, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.run(first, "crm_attribute", "-n", "no-quorum-policy", "-v", "ignore")
	c.run(first, "crm_standby", "-N", second.Name, "-v", "on")
	c.run(first, "cibadmin", "-R", "-o", "resources", "-X", "<resources>"+resources+"</resources>")
	c.run(first, "crm_resource", "--wait")

	c.run(first, "crm_standby", "-N", first.Name, "-v", "on")
	c.run(first, "crm_standby", "-N", second.Name, "-v", "off")
	c.run(first, "crm_resource", "--wait")
	for name := range units {
		c.run(first, "systemctl", "is-failed", name)
		c.run(second, "systemctl", "is-active", name)
	}

	c.run(second, "systemctl", "stop", "quorate.target")
	c.run(first, "crm_standby", "-N", first.Name, "-v", "off")
	c.run(first, "crm_resource", "--wait")
	for name := range units {
		c.run(second, "systemctl", "is-failed", name)
		c.run(first, "systemctl", "is-active", name)
	}
}
