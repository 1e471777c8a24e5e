// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// This test checks that the members of a group stop in the right order at poweroff. An administrator stops the cluster
// stack, so the node begins to stop its resources. While the group is stopping, the administrator asks systemd to start
// or restart the stack, and then powers the node off.
func TestGroupStopsInOrderAtPoweroffDespiteRestartRequest(t *testing.T) {
	t.Parallel()
	const (
		base = idleService + "ExecStop=/bin/sh -c 'echo base >>/run/lab/events'\n"
		app  = idleService + "ExecStop=/bin/sh -c 'sleep 8; { mountpoint -q /srv/data || echo unmounted; echo app; } >>/run/lab/events'\n"
	)
	for _, tc := range []struct{ name, second string }{
		{"control", ""},
		{"restart", "restart pacemaker"},
		{"start", "start pacemaker"},
		{"start of controller", "start quorate-crmd"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"base.service": base, "app.service": app})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(networkFilesystem, "systemd:base", "systemd:app")
			n := c.Node(1)
			c.run(n, "systemctl", "--no-block", "stop", "pacemaker")
			c.awaitLine(n, "systemctl show -P ActiveState app", "deactivating")
			if tc.second != "" {
				c.run(n, strings.Fields("systemctl --no-block "+tc.second)...)
			}
			c.expectNoFencing(time.Second)
			c.try(n, "systemctl", "poweroff")
			c.awaitResourceOn("r2", c.Node(2))
			events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
			c.must(err)
			if string(events) != "app\nbase\n" {
				t.Errorf("the group stopped out of order: %q", events)
			}
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks that a slow "systemctl daemon-reload" does not get a node fenced while the node is stopping its
// resources. The test requests a restart of the cluster stack twice. Five daemons then keep asking systemd to extend
// their stop timeouts, but systemd reads none of those requests until the reload ends.
func TestSlowSystemdReloadWhileResourcesStopCausesNoFencing(t *testing.T) {
	t.Parallel()
	const agent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="slow"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start) touch /run/slow ;;
stop) touch /run/stopping; sleep 40; rm -f /run/slow ;;
monitor) [ -e /run/slow ] || exit 7 ;;
*) exit 3 ;;
esac
`
	for _, name := range []string{"control", "repeated restart"} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/usr/lib/ocf/resource.d/test/slow": agent})
			n := c.Node(1)
			c.crmConfigure(n, "primitive slow ocf:test:slow op stop timeout=90s\nlocation home slow 100: node1")
			c.awaitResourceOn("slow", n)
			c.awaitIdle()
			c.must(n.WriteFile("/etc/systemd/system-generators/slow", 0o755, "#!/bin/sh\nsleep 28\n"))
			c.run(n, "systemctl", "--no-block", "restart", "corosync", "pacemaker")
			c.awaitLine(n, "ls /run", "stopping")
			if name != "control" {
				c.run(n, "systemctl", "--no-block", "restart", "corosync", "pacemaker")
			}
			c.run(n, "sh", "-c", "systemctl daemon-reload >/dev/null 2>&1 </dev/null &")
			c.expectNoFencing(45 * time.Second)
		})
	}
}
