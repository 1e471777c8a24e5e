// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// debianScript returns an init script that passes its actions on to systemd, as Debian's scripts do.
func debianScript(body string) string { return "#!/bin/sh\n. /lib/lsb/init-functions\n" + body }

// This test checks that the cluster restarts the dead daemon of an init script. systemd generates a unit from the
// script, and that unit stays active after the daemon's death. The cluster must not restart a service whose script has
// no status action, or whose status action always reports "stopped".
func TestDeadDaemonOfGeneratedUnitIsRestarted(t *testing.T) {
	t.Parallel()
	daemon := debianScript(`name=${0##*/}
case $1 in
start) echo >>/run/$name.starts; start-stop-daemon -S -b -m -p /run/$name.pid -x /bin/sleep -- 1000 ;;
stop) start-stop-daemon -K -o -p /run/$name.pid --remove-pidfile ;;
status) status_of_proc -p /run/$name.pid /bin/sleep $name ;;
esac
`)
	c := clusterWithUnits(t, map[string]string{
		"/etc/init.d/db":       daemon,
		"/etc/init.d/queue":    daemon,
		"/etc/init.d/careless": debianScript("case $1 in\nstart) echo >>/run/careless.starts; sleep 3 & ;;\nstatus) exit 3 ;;\nesac\n"),
		"/etc/init.d/eager":    debianScript("[ $1 = stop ] || echo >>/run/eager.starts\n"),
	})
	node := c.Node(1)
	starts := func(name string) int { return strings.Count(c.run(node, "cat", "/run/"+name+".starts"), "\n") }
	c.startGroupOnNode1("systemd:careless", "systemd:eager", "systemd:db", "lsb:queue")
	for _, name := range []string{"queue", "db"} {
		c.run(node, "sh", "-c", "kill -9 $(cat /run/"+name+".pid)")
		lab.Until(t, formTimeout, name+" is restarted after its daemon has died", func() error {
			if starts(name) < 2 {
				return errors.New("it was started only once")
			}
			return nil
		})
		c.awaitResourceOn("r3", node)
		c.awaitIdle()
	}
	for _, name := range []string{"careless", "eager"} {
		if n := starts(name); n != 1 {
			t.Errorf("%s was started %d times, want 1", name, n)
		}
	}
	t.Log(c.run(node, "crm_mon", "-1"))
}

// This test checks that a daemon does not stay behind after a failed start. An init script launches its daemon on
// node1, and its start action then times out or fails. The daemon must be gone before the resource starts on
// node2. In the "cleanup" cases, the failure is cleaned up in maintenance mode, so only a probe can tell the
// cluster about the daemon.
func TestFailedStartOfInitScriptLeavesNoDaemon(t *testing.T) {
	t.Parallel()
	script := debianScript(`case $1 in
start) setsid sleep 4242 </dev/null >/dev/null 2>&1 & echo $! >/run/db.pid
	while [ -e /run/db.slow ]; do sleep 0.2; done; [ ! -e /run/db.bad ] ;;
stop) [ -e /run/db.pid ] && kill $(cat /run/db.pid); rm -f /run/db.pid ;;
status) kill -0 $(cat /run/db.pid) || exit 3 ;;
esac
`)
	for _, name := range []string{"systemd timeout", "systemd cleanup", "service timeout", "service cleanup"} {
		t.Run(name, func(t *testing.T) {
			c := clusterWithUnits(t, map[string]string{"/etc/init.d/db": script})
			node := c.Node(1)
			class, event, _ := strings.Cut(name, " ")
			c.run(node, "touch", "/run/db.slow", "/run/db.bad")
			c.crmConfigure(node, "primitive r0 "+class+":db op start timeout=10s op monitor interval=2s\nlocation home r0 100: node1")
			c.awaitOutput(node, "ls /run", "db.pid")
			if event == "cleanup" {
				c.run(node, "sh", "-c", "crm_attribute -n maintenance-mode -v true && rm /run/db.slow")
				c.awaitOutput(node, "crm_mon -1", "Failed Resource Actions")
				c.run(node, "crm", "resource", "cleanup", "r0")
				c.awaitIdle()
				c.run(node, "crm_attribute", "-n", "maintenance-mode", "-v", "false")
			}
			c.awaitResourceOn("r0", c.Node(2))
			if records := c.Fence().Records(); len(records) > 0 {
				t.Fatalf("a node was fenced: %v", records)
			}
			if left := c.run(node, "sh", "-c", "ps -eo pid,args | grep 'sleep 424[2]' || true"); strings.Contains(left, "sleep") {
				t.Errorf("the daemon still runs on node1: %s", left)
			}
		})
	}
}
