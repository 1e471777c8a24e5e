// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that fencing survives a crash of the executors. It kills the executors on all surviving nodes
// while a lost node is being fenced. The restarted executors must complete the fencing, and the service must move.
func TestFencingSurvivesExecutorRestart(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitIdle()
	c.Fence().Delay(3 * time.Second)
	killed := time.Now()
	active.Kill()
	lab.Until(t, settleTimeout, "the node is being fenced", func() error {
		if len(c.Fence().Records()) == 0 {
			return errors.New("the fence device has not received a request")
		}
		return nil
	})
	for _, n := range c.members() {
		if n != active && n.Signal("lrmd", syscall.SIGKILL) != 1 {
			t.Errorf("%s has no executor to kill", n.Name)
		}
	}
	to := c.awaitMove(active, settleTimeout)
	c.logMeasurement("executor killed during a 3 s fencing: time from power loss to the group running elsewhere", time.Since(killed))
	if out := to.Journal(t.Context(), "-u", "quorate-crmd"); strings.Contains(out, "running the fence agent directly") {
		t.Errorf("the controller ran the fence agent itself:\n%s", out)
	}
}

// This test checks that the daemons run without root privileges. It also checks some settings that seem to need root,
// such as a log file in an arbitrary directory. These settings must still work.
func TestDaemonsWorkWithoutRoot(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	const log = "/srv/cluster/log/corosync.log"
	conf := strings.ReplaceAll(lab.CorosyncConf(2), "to_logfile: no", "to_logfile: yes\n\tlogfile: "+log)
	for _, n := range c.members() {
		c.configureNode(n, conf)
		// If an administrator adds a command such as ExecStartPre to a unit, that command must run
		// as root.
		for _, unit := range []string{"messagingd", "crmd"} {
			drop := "[Service]\nExecStartPre=/bin/sh -c 'id -u >/etc/started-" + unit + "'\n"
			if err := n.WriteFile("/etc/systemd/system/quorate-"+unit+".service.d/override.conf", 0o644, drop); err != nil {
				t.Fatal(err)
			}
		}
		c.run(n, "systemctl", "daemon-reload")
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	for _, n := range c.members() {
		for _, unit := range []string{"messagingd", "crmd"} {
			if by, err := n.ReadFile("/etc/started-" + unit); by != "0\n" {
				t.Errorf("%s: the ExecStartPre command of %s ran as UID %q (error: %v)", n.Name, unit, by, err)
			}
			if got := strings.TrimSpace(c.run(n, "ps", "-o", "user=", "-C", unit)); got != "hacluster" {
				t.Errorf("%s: %s runs as %q", n.Name, unit, got)
			}
		}
		if out := c.run(n, "journalctl", "-q", "-u", "quorate-messagingd", "-p", "warning"); out != "" {
			t.Errorf("%s: messagingd logged warnings:\n%s", n.Name, out)
		}
		c.run(n, "mv", log, log+".1") // rename the log file, as logrotate does
	}
	one, two := c.members()[0], c.members()[1]
	c.run(one, "corosync-cfgtool", "-L")
	c.stop(two)
	lab.Until(t, settleTimeout, "logging continues in a new file", func() error {
		old, err1 := one.ReadFile(log + ".1")
		text, err2 := one.ReadFile(log)
		if !strings.Contains(old, "starting up") || !strings.Contains(text, "Members[1]") {
			return fmt.Errorf("%w: %q, then %q", errors.Join(err1, err2), old, text)
		}
		return nil
	})
}

// rootOnlyHeuristic is a quorum heuristic script that succeeds only if it runs as root and can
// read the quorum disk.
const rootOnlyHeuristic = `#!/bin/sh
[ "$(id -u)" = 0 ] && exec dd if=/dev/qdisk of=/dev/null bs=4096 count=1
`

// This test checks that quorum heuristics run as root and can access disks.
func TestHeuristicsRunAsRoot(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	major, minor := sharedDisk(t)
	for _, n := range c.members() {
		c.run(n, "mknod", "/dev/qdisk", "b", fmt.Sprint(major), fmt.Sprint(minor))
		if err := n.WriteFile("/usr/local/sbin/placement", 0o700, rootOnlyHeuristic); err != nil {
			t.Fatal(err)
		}
		c.configureNode(n, lab.CorosyncConf(2, "device {", "model: disk", "votes: 1", "disk {", "path: /dev/qdisk", "}",
			"heuristics {", "mode: on", "exec_placement: /usr/local/sbin/placement", "}", "}"))
		c.run(n, "systemctl", "daemon-reload")
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	c.awaitVotes(3, c.members()...)
	for _, n := range c.members() {
		if out := c.run(n, "journalctl", "-q", "-u", "quorate-messagingd", "-p", "warning"); strings.Contains(out, "heuristic") {
			t.Errorf("%s:\n%s", n.Name, out)
		}
	}
}
