// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// A oneshot service must not move to another node if its ExecStop= command fails, even though systemd reports the
// stop job as done. The service has no process that systemd could kill, so only that command can stop it.
func TestOneshotUnitDoesNotMoveAfterFailedStopCommand(t *testing.T) {
	t.Parallel()
	units := []struct {
		name, stop string
		moves      bool
	}{
		{"clean", "ExecStop=/bin/rm /run/clean.active", true},
		{"tolerant", "ExecStop=/bin/rm /run/tolerant.active\nExecStop=-/bin/false", true},
		{"failing", "ExecStop=/bin/false", false},
		{"hanging", "ExecStop=/bin/sleep infinity\nTimeoutStopSec=1", false},
		{"unstartable", "ExecStartPre=/bin/test ! -e /run/broken\nExecStop=/bin/false", true},
		{"unconfigured", "EnvironmentFile=/run/environment\nExecStop=/bin/true", true},
	}
	c := newCluster(t, 2)
	source, target := c.Node(1), c.Node(2)
	resources := ""
	for _, u := range units {
		text := fmt.Sprintf("[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/%s.active\n%s\n", u.name, u.stop)
		for _, n := range []*lab.Node{source, target} {
			if err := n.WriteFile("/etc/systemd/system/"+u.name+".service", 0o644, text); err != nil {
				t.Fatal(err)
			}
		}
		resources += fmt.Sprintf(`<primitive id="%s" class="systemd" type="%[1]s"/>`, u.name)
	}
	c.run(source, "touch", "/run/broken")
	c.run(target, "touch", "/run/environment")
	c.start(source, target)
	c.awaitOnline(source, target)
	c.run(source, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.run(source, "crm_standby", "-N", target.Name, "-v", "on")
	c.run(source, "cibadmin", "-R", "-o", "resources", "-X", "<resources>"+resources+"</resources>")
	c.run(source, "crm_resource", "--wait")
	c.run(source, "crm_standby", "-N", source.Name, "-v", "on")
	c.run(source, "crm_standby", "-N", target.Name, "-v", "off")
	c.run(source, "crm_resource", "--wait")
	for _, u := range units {
		isActive := func(n *lab.Node) bool {
			return n.Exec(t.Context(), "test", "-e", "/run/"+u.name+".active").Err() == nil
		}
		if old, moved := isActive(source), isActive(target); old == u.moves || moved != u.moves {
			t.Errorf("%s is active on the source: %v, and on the target: %v", u.name, old, moved)
		}
	}
	if out := c.run(source, "crm_mon", "-1"); !strings.Contains(out, "its stop command failed") {
		t.Errorf("the status does not say why the stops failed:\n%s", out)
	}
}
