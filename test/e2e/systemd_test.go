// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that healthy units do not fail when systemd re-executes itself, as it does after a package
// upgrade. The re-execution closes all client connections. The test includes a mount unit, whose name contains an
// escaped path.
func TestSystemdUnitsSurviveDaemonReexec(t *testing.T) {
	t.Parallel()
	const services, mount = 12, `srv-my\x2ddata.mount`
	c := newCluster(t, 1)
	n := c.Node(1)
	for name, text := range map[string]string{
		"reexec@.service": "[Service]\nExecStart=/bin/sleep infinity\n",
		mount:             "[Mount]\nWhat=tmpfs\nWhere=/srv/my-data\nType=tmpfs\n",
	} {
		if err := n.WriteFile("/etc/systemd/system/"+name, 0o644, text); err != nil {
			t.Fatal(err)
		}
	}
	c.run(n, "systemctl", "daemon-reload")
	c.start(n)
	c.awaitOnline(n)
	group := `<group id="re">`
	for i := range services + 1 {
		unit := fmt.Sprintf("reexec@%d", i)
		if i == services {
			unit = mount
		}
		group += fmt.Sprintf(`<primitive id="re%d" class="systemd" type="%s"><operations><op id="re%d-m" name="monitor" interval="1s" timeout="60s"/></operations></primitive>`, i, unit, i)
	}
	c.run(n, "crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.run(n, "cibadmin", "-C", "-o", "resources", "-X", group+"</group>")
	started := func() error {
		if out := c.run(n, "crm_mon", "-1"); strings.Count(out, "Started "+n.Name) != services+1 {
			return fmt.Errorf("some units are not started:\n%s", out)
		}
		return nil
	}
	lab.Until(t, settleTimeout, "all units are started", started)
	for _, target := range []string{"", "Stopped", "Started"} {
		if target != "" {
			c.run(n, "crm_resource", "-r", "re", "--meta", "-p", "target-role", "-v", target)
		}
		for range 3 {
			c.run(n, "systemctl", "daemon-reexec")
		}
	}
	lab.Until(t, settleTimeout, "all units are started again", started)
	if out := c.run(n, "crm_mon", "-1f"); strings.Contains(out, "fail-count=") || strings.Contains(out, "Failed Resource Actions") {
		t.Errorf("healthy units failed:\n%s", out)
	}
	if out := c.run(n, "systemctl", "show", "-p", "Before", mount); !strings.Contains(out, "cluster-hold-") {
		t.Errorf("the mount unit has no hold unit: %s", out)
	}
}
