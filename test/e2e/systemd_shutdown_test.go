// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

const idleService = "[Service]\nExecStart=/bin/sleep infinity\n"

// forceDelete deletes the resource whose name follows it, even if that resource is active in maintenance mode.
const forceDelete = "crm_attribute -n waived-rules -v active-resource; crm -F configure delete "

// clusterWithUnits starts two nodes with fencing and installs the given files on them. A file with an absolute path
// is installed as an executable, and any other file as a systemd unit.
func clusterWithUnits(t *testing.T, files map[string]string) *cluster {
	t.Helper()
	c := newCluster(t, 2, "two_node: 1")
	for name, text := range files {
		for _, n := range c.members() {
			if filepath.IsAbs(name) {
				c.must(n.WriteFile(name, 0o755, text))
			} else {
				c.must(n.WriteFile("/etc/systemd/system/"+name, 0o644, text))
			}
		}
	}
	c.onAll("rm -f /run/lab/events; systemctl daemon-reload")
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.configure(c.Node(1), options{"stonith-enabled": "true"}, fenceDevice)
	return c
}

// startGroupOnNode1 starts a group whose members, r0, r1 and so on, have the given agents.
func (c *cluster) startGroupOnNode1(agents ...string) {
	c.t.Helper()
	text, group := "", "group g"
	for i, agent := range agents {
		text += fmt.Sprintf("primitive r%d %s op monitor interval=10s op stop timeout=15s\n", i, agent)
		group += fmt.Sprintf(" r%d", i)
	}
	c.crmConfigure(c.Node(1), text+group+"\nlocation home g 100: node1")
	c.awaitResourceOn(fmt.Sprintf("r%d", len(agents)-1), c.Node(1))
	c.awaitIdle()
}

func (c *cluster) awaitResourceOn(id string, n *lab.Node) {
	c.t.Helper()
	c.awaitStatus(n, formTimeout, id+" runs on "+n.Name, func(s *lab.Status) error { return s.RunsOn(id, n.Name) })
}

// This test checks that shutting down a machine with healthy systemd resources causes neither a deadlock nor
// fencing. At shutdown, systemd queues a stop job for every unit. The stop job of a resource might wait for the
// cluster daemons to exit, for example because of an ordering through sockets.target or local-fs.target. The
// cluster daemons in turn wait for that resource to stop.
func TestShutdownWithHealthyUnitsCausesNoFencing(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app.service":    idleService,
		"db.service":     idleService,
		"proxy.service":  "[Unit]\nAfter=app.service\n" + idleService,
		"app.socket":     "[Socket]\nListenStream=/run/app.sock\n",
		"app.path":       "[Path]\nPathExists=/run/never\n",
		"srv-data.mount": "[Mount]\nWhat=tmpfs\nWhere=/srv/data\nType=tmpfs\n",
	}
	for _, tc := range []struct{ name, first, command string }{
		{"service at poweroff", "db", "poweroff"},
		{"socket at stack stop", "app.socket", "stop pacemaker"},
		{"socket at poweroff", "app.socket", "poweroff"},
		{"path at poweroff", "app.path", "poweroff"},
		{"mount at poweroff", "srv-data.mount", "poweroff"},
		{"opposite unit order at stack stop", "proxy", "stop pacemaker"},
		{"opposite unit order at poweroff", "proxy", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.startGroupOnNode1("systemd:"+tc.first, "systemd:app")
			c.try(c.Node(1), strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("r1", c.Node(2))
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced during a clean shutdown", r[0].Node)
			}
		})
	}
}

// This test checks that a database keeps running until the application that depends on it has stopped, even while
// systemd is stopping all units for a shutdown.
func TestMachineShutdownStopsUnitsInOrder(t *testing.T) {
	t.Parallel()
	const server = idleService + "ExecStop=/bin/sh -c 'echo db >>/run/lab/events'\n"
	files := map[string]string{
		"app.service":      idleService + "ExecStop=/bin/sh -c 'sleep 3; echo app >>/run/lab/events'\n",
		"db.service":       server,
		"suite.service":    "[Unit]\nWants=suite-db.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
		"suite-db.service": "[Unit]\nPartOf=suite.service\nAfter=suite.service\n" + server,
		// On Debian, sourcing init-functions redirects every action of the script to the systemd unit of the same
		// name.
		"/etc/init.d/db": "#!/bin/sh\n. /lib/lsb/init-functions\nexit 1\n",
	}
	for _, tc := range []struct{ name, agent, before, command string }{
		{"unit", "systemd:db", "true", "poweroff"},
		{"unit that a probe found", "systemd:db", "systemctl start db", "poweroff"},
		{"service class at stack stop", "service:db", "true", "stop pacemaker"},
		{"service class", "service:db", "true", "poweroff"},
		{"part at stack stop", "systemd:suite", "true", "stop pacemaker"},
		{"part", "systemd:suite", "true", "poweroff"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, files)
			c.run(c.Node(1), "sh", "-c", tc.before)
			c.startGroupOnNode1(tc.agent, "systemd:app")
			c.try(c.Node(1), strings.Fields("systemctl "+tc.command)...)
			c.awaitResourceOn("r1", c.Node(2))
			events, err := os.ReadFile(filepath.Join(c.SharedDir(), "events"))
			c.must(err)
			if string(events) != "app\ndb\n" {
				t.Errorf("the services stopped in the order %v, want app and then db", strings.Fields(string(events)))
			}
			if r := c.Fence().Records(); len(r) > 0 {
				t.Errorf("%s was fenced during a clean shutdown", r[0].Node)
			}
		})
	}
}
