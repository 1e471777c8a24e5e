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

const networkFilesystem = "ocf:heartbeat:Filesystem params device=data directory=/srv/data fstype=tmpfs options=_netdev"

// This test checks that a group stops in order at poweroff if an administrator has asked for a restart during the drain.
func TestPoweroffAfterRestartDuringDrainKeepsOrder(t *testing.T) {
	t.Parallel()
	const (
		base = idleService + "ExecStop=/bin/sh -c 'echo base >>/run/lab/events'\n"
		app  = idleService + "ExecStop=/bin/sh -c 'sleep 8; { mountpoint -q /srv/data || echo unmounted; echo app; } >>/run/lab/events'\n"
	)
	for _, tc := range []struct{ name, second string }{
		{"control", ""},
		{"restart", "restart pacemaker"},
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

// unitAgent is an OCF agent that controls app.service, as the agents for NFS servers and some databases do.
const unitAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="unit"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
start|stop) systemctl $1 app ;;
monitor) systemctl -q is-active app || exit 7 ;;
*) exit 3 ;;
esac
`

// This test checks that a shutdown causes no fencing if an agent stops a service that is tied to the mount of a
// Filesystem resource. The group has the same order as the units.
func TestShutdownWithServiceTiedToMountCausesNoFencing(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, tie, agent, command string }{
		{"control with BindsTo", "BindsTo", "ocf:test:unit", "stop pacemaker"},
		{"control with systemd class", "PartOf", "systemd:app", "poweroff"},
		{"stack stop", "PartOf", "ocf:test:unit", "stop pacemaker"},
		{"poweroff", "PartOf", "ocf:test:unit", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{
				"app.service":                       "[Unit]\nAfter=srv-data.mount\n" + tc.tie + "=srv-data.mount\n" + idleService,
				"/usr/lib/ocf/resource.d/test/unit": unitAgent,
			})
			c.onAll("mkdir -p /srv/data")
			c.startGroupOnNode1(strings.Replace(networkFilesystem, "_netdev", "rw", 1), tc.agent)
			// After a restart in maintenance mode, the probe of the file system finds the service running.
			c.crmConfigure(c.Node(1), "property maintenance-mode=true")
			c.awaitIdle()
			c.run(c.Node(1), "systemctl", "stop", "pacemaker")
			c.run(c.Node(1), "systemctl", "start", "pacemaker")
			c.awaitOnline(c.members()...)
			c.awaitIdle()
			c.crmConfigure(c.Node(1), "property maintenance-mode=false")
			c.awaitIdle()
			c.try(c.Node(1), strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("r1", c.Node(2))
			c.expectNoFencing(time.Second)
		})
	}
}

// This test checks that a slow reload of systemd does not get a draining node fenced. After a repeated restart, five
// daemons keep extending their stop timeouts, and systemd reads none of those messages until the reload ends.
func TestSlowReloadDuringDrainCausesNoFencing(t *testing.T) {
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
