// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkDaemonsAreRestarted configures one resource on node1 for each of the given agents. It kills the daemon of
// each resource, and waits until the daemon has been started a second time. Each daemon must write its PID to
// /run/NAME.pid and append a line to /run/NAME.starts when it starts.
func (c *cluster) checkDaemonsAreRestarted(t *testing.T, signal string, agents ...string) {
	t.Helper()
	node, text := c.Node(1), ""
	var names []string
	for _, agent := range agents {
		_, name, _ := strings.Cut(agent, ":")
		names = append(names, name)
		text += fmt.Sprintf("primitive %s %s op monitor interval=2s\nlocation at-%[1]s %[1]s 100: node1\n", name, agent)
	}
	c.crmConfigure(node, text)
	for _, name := range names {
		c.awaitResourceOn(name, node)
	}
	c.awaitIdle()
	for _, name := range names {
		c.run(node, "sh", "-c", "kill -"+signal+" $(cat /run/"+name+".pid)")
	}
	for _, name := range names {
		lab.Until(t, formTimeout, name+" is restarted after its daemon has died", func() error {
			if strings.Count(c.run(node, "cat", "/run/"+name+".starts"), "\n") < 2 {
				return errors.New("it was started only once")
			}
			return nil
		})
	}
}

// This test checks that the cluster restarts a dead daemon even if the resource is an umbrella unit. Such a unit does
// nothing itself, and only starts the daemon's unit (see umbrellaService). The test covers the resource classes
// systemd, service and lsb. The init scripts pass every action on to systemd.
func TestDeadDaemonOfUmbrellaUnitIsRestarted(t *testing.T) {
	t.Parallel()
	files := map[string]string{}
	for _, name := range []string{"dbunit", "dbservice", "dblsb"} {
		files["/etc/init.d/"+name] = debianScript("exit 1\n")
		files[name+".service"] = "[Unit]\nWants=" + name + "-main.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n"
		files[name+"-main.service"] = fmt.Sprintf("[Unit]\nPartOf=%s.service\nBefore=%[1]s.service\n[Service]\n"+
			"ExecStart=/bin/sh -c 'echo >>/run/%[1]s.starts; echo $$$$ >/run/%[1]s.pid; exec sleep infinity'\n", name)
	}
	clusterWithUnits(t, files).checkDaemonsAreRestarted(t, "KILL", "systemd:dbunit", "service:dbservice", "lsb:dblsb")
}

// This test checks that the cluster restarts Debian's PostgreSQL after the server is killed.
// The package has both an init script and an umbrella unit, which only starts the units of the
// actual servers (see umbrellaService). The test uses the resource class "service", which
// prefers the init script.
func TestDebianPostgreSQLIsRestartedAfterCrash(t *testing.T) {
	t.Parallel()
	c := clusterWithUnits(t, nil)
	node := c.Node(1)
	c.onAll("systemctl unmask postgresql; systemctl stop postgresql")
	c.run(node, "sh", "-c", "pg_lsclusters -h | grep -q . || pg_createcluster $(ls /usr/lib/postgresql) main; systemctl daemon-reload")
	c.crmConfigure(node, "primitive r0 service:postgresql op monitor interval=2s op start timeout=60s\nlocation home r0 100: node1")
	c.awaitResourceOn("r0", node)
	c.awaitIdle()
	c.run(node, "pg_isready", "-t", "10")
	c.run(node, "sh", "-c", "kill -9 $(head -1 /var/lib/postgresql/*/main/postmaster.pid)")
	c.awaitOutput(node, "crm_mon -1 -f", "fail-count=1")
	lab.Until(t, formTimeout, "the server accepts connections again", func() error { return node.Exec(t.Context(), "pg_isready").Err() })
}

// This test checks that the cluster restarts the dead daemon of a unit with RemainAfterExit=yes. If systemd does
// not know the daemon's PID, the executor must instead warn that the death of the daemon could go unnoticed.
func TestDeadDaemonIsRestartedDespiteRemainAfterExit(t *testing.T) {
	t.Parallel()
	unit := func(name, settings string) string {
		return fmt.Sprintf("[Service]\nType=forking\nRemainAfterExit=yes\n%s\n"+
			"ExecStart=/bin/sh -c 'echo >>/run/%s.starts; sleep infinity & echo $$! >/run/%[2]s.pid'\n", settings, name)
	}
	c := clusterWithUnits(t, map[string]string{
		"named.service":   unit("named", "PIDFile=/run/named.pid"),
		"helped.service":  unit("helped", "PIDFile=/run/helped.pid\nExecStartPost=/bin/sh -c 'sleep 9999 &'"),
		"guessed.service": unit("guessed", ""),
		"unknown.service": unit("unknown", "GuessMainPID=no"),
	})
	c.checkDaemonsAreRestarted(t, "TERM", "systemd:named", "systemd:helped", "systemd:guessed")
	c.crmConfigure(c.Node(1), "primitive unknown systemd:unknown\nlocation at-unknown unknown 100: node1")
	c.awaitOutput(c.Node(1), "journalctl -u quorate-lrmd -o cat -g might.not.notice", "unknown.service")
}
