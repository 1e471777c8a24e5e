// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"
)

// This test checks that a daemon does not stay behind after a failed start, even if it runs outside its unit's
// cgroup. An init script launches its daemon on node1, and its start action then fails. The daemon must be gone
// before the resource starts on node2. On a real machine, "su -" moves a daemon into a session scope. The test
// nodes have no logind, so the script creates a scope with systemd-run instead.
func TestFailedStartLeavesNoDaemonInAnotherScope(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, class, launcher string }{
		{"systemd", "systemd", "systemd-run --scope --quiet"},
		{"control", "systemd", ""},
		{"lsb", "lsb", "systemd-run --scope --quiet"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": debianScript(`case $1 in
start) ` + tc.launcher + ` sh -c 'setsid sleep 4242 </dev/null >/dev/null 2>&1 & echo $! >/run/db.pid'; [ ! -e /run/db.bad ] ;;
stop) [ -e /run/db.pid ] && kill $(cat /run/db.pid); rm -f /run/db.pid ;;
status) kill -0 $(cat /run/db.pid) || exit 3 ;;
esac
`)})
			node := c.Node(1)
			c.run(node, "touch", "/run/db.bad")
			c.crmConfigure(node, "primitive r0 "+tc.class+":db op monitor interval=2s\nlocation home r0 100: node1")
			c.awaitResourceOn("r0", c.Node(2))
			const list = "ps -eo pid,cgroup,args | grep 'sleep 424[2]' || true"
			if left := c.run(node, "sh", "-c", list); strings.Contains(left, "sleep") {
				t.Errorf("the daemon runs on both nodes:\nnode1: %s\nnode2: %s\n%s", left, c.run(c.Node(2), "sh", "-c", list),
					c.run(node, "journalctl", "-u", "quorate-lrmd", "-o", "cat", "-n", "8"))
			}
		})
	}
}

// This test checks that the cluster restarts a daemon that has exited if its unit has RemainAfterExit=yes and
// PIDFile=. That must work even though the unit has Type=simple rather than Type=forking.
func TestExitOfSimpleDaemonWithPIDFileIsNoticed(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{
		"/usr/local/bin/plain": "#!/bin/sh\necho >>/run/plain.starts; echo $$ >/run/plain.pid; trap 'exit 0' TERM\n" +
			"rm -f /run/plain.fifo; mkfifo /run/plain.fifo; read x <>/run/plain.fifo\n",
		"plain.service": "[Service]\nRemainAfterExit=yes\nPIDFile=/run/plain.pid\nExecStart=/usr/local/bin/plain\n",
	})
	c.checkDaemonsAreRestarted(t, "TERM", "systemd:plain")
}

// This test checks that a cleanup does not restart a healthy service because of a leftover process on another
// node. The init script has no status action. Its start fails on node1 and leaves a helper process behind, which
// the script's stop action does not end. The service then starts on node2, and must keep running there when the
// failure is cleaned up.
func TestCleanupOfFailedStartDoesNotRestartService(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": debianScript(`case $1 in
start) echo >>/run/db.starts; setsid sleep 4343 </dev/null >/dev/null 2>&1 &
	[ ! -e /run/db.bad ] ;;
stop) echo >>/run/db.stops ;;
esac
`)})
	node := c.Node(1)
	c.run(node, "touch", "/run/db.bad")
	c.run(c.Node(2), "touch", "/run/db.stops")
	c.crmConfigure(node, "primitive r0 systemd:db op monitor interval=2s meta resource-stickiness=1000\nlocation home r0 100: node1")
	c.awaitResourceOn("r0", c.Node(2))
	c.awaitIdle()
	c.run(node, "crm", "resource", "cleanup", "r0")
	c.awaitIdle()
	if stops := c.run(c.Node(2), "wc", "-l", "/run/db.stops"); !strings.HasPrefix(stops, "0") {
		t.Errorf("the healthy service was stopped on node2: %s\n%s", stops, c.run(node, "crm_mon", "-1"))
	}
}
