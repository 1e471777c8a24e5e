// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"testing"
)

// This test checks that a oneshot unit can move if its stop command succeeds but leaves a process behind. systemd
// has to kill that process, and therefore marks the unit as failed. The test moves the unit once by putting its
// node into standby, and once by stopping the node's stack.
func TestOneshotUnitMovesDespiteLeftoverProcess(t *testing.T) {
	t.Parallel()
	const (
		name = "leftover"
		text = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStop=/bin/true\nTimeoutStopSec=3\n" +
			"ExecStart=/bin/sh -c 'trap \"\" TERM; sleep infinity &'\n"
	)
	c := newCluster(t, 2)
	first, second := c.Node(1), c.Node(2)
	for _, n := range c.members() {
		c.must(n.WriteFile("/etc/systemd/system/"+name+".service", 0o644, text))
	}
	resources := fmt.Sprintf(`<primitive id="%s" class="systemd" type="%[1]s"/>`, name)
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
	c.run(first, "systemctl", "is-failed", name)
	c.run(second, "systemctl", "is-active", name)

	c.run(second, "systemctl", "stop", "quorate.target")
	c.run(first, "crm_standby", "-N", first.Name, "-v", "off")
	c.run(first, "crm_resource", "--wait")
	c.run(second, "systemctl", "is-failed", name)
	c.run(first, "systemctl", "is-active", name)
}
