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
	"github.com/quorate/quorate/test/release"
)

// The executors of all nodes are killed while they fence a lost one: the next ones
// do, and the service moves.
func TestFencingOutlivesItsExecutor(t *testing.T) {
	c := startedCluster(t, 3)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitIdle()
	c.Fence().Delay(3 * time.Second)
	killed := time.Now()
	active.Kill()
	lab.Until(t, settleTimeout, "the node is being fenced", func() error {
		if len(c.Fence().Records()) == 0 {
			return errors.New("nobody has asked for it")
		}
		return nil
	})
	for _, n := range c.members() {
		if n != active && n.Signal("lrmd", syscall.SIGKILL) != 1 {
			t.Errorf("%s has no executor to kill", n.Name)
		}
	}
	to := c.moved(active, settleTimeout)
	c.figure("executor killed while it fences for 3 s: power loss to the group whole elsewhere", time.Since(killed))
	if out := to.Journal(t.Context(), "-u", "quorate-crmd"); strings.Contains(out, "without the executor") {
		t.Errorf("the controller ran the fence agent itself:\n%s", out)
	}
}

// Daemons that are not root do what the configuration asks, wherever that is.
func TestDaemonsWorkWithoutRoot(t *testing.T) {
	c := newCluster(t, 2)
	const log = "/srv/cluster/log/corosync.log"
	conf := strings.ReplaceAll(lab.CorosyncConf(2), "to_logfile: no", "to_logfile: yes\n\tlogfile: "+log)
	for _, n := range c.members() {
		c.configureNode(n, conf)
		// What an administrator added to the units runs as root.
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
				t.Errorf("%s: a command before %s ran as user %q, %v", n.Name, unit, by, err)
			}
			if got := strings.TrimSpace(c.run(n, "ps", "-o", "user=", "-C", unit)); got != "hacluster" {
				t.Errorf("%s: %s runs as %q", n.Name, unit, got)
			}
		}
		if out := c.run(n, "journalctl", "-q", "-u", "quorate-messagingd", "-p", "warning"); out != "" {
			t.Errorf("%s: messagingd warns:\n%s", n.Name, out)
		}
		c.run(n, "mv", log, log+".1") // as logrotate does
	}
	one, two := c.members()[0], c.members()[1]
	c.run(one, "corosync-cfgtool", "-L")
	c.stop(two)
	lab.Until(t, settleTimeout, "the log goes on in a new file", func() error {
		old, err1 := one.ReadFile(log + ".1")
		text, err2 := one.ReadFile(log)
		if !strings.Contains(old, "starting up") || !strings.Contains(text, "Members[1]") {
			return fmt.Errorf("%w: %q, then %q", errors.Join(err1, err2), old, text)
		}
		return nil
	})
}

// placement passes for root that can read the quorum disk.
const placement = `#!/bin/sh
[ "$(id -u)" = 0 ] && exec dd if=/dev/qdisk of=/dev/null bs=4096 count=1
`

// Programs that tell how well a node is placed run as root, and may look at disks.
func TestHeuristicsRunAsRoot(t *testing.T) {
	c := newCluster(t, 2)
	major, minor := sharedDisk(t)
	for _, n := range c.members() {
		c.run(n, "mknod", "/dev/qdisk", "b", fmt.Sprint(major), fmt.Sprint(minor))
		if err := n.WriteFile("/usr/local/sbin/placement", 0o700, placement); err != nil {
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

// A new release is installed under running daemons, and the controllers die before
// the nodes are restarted: the next ones fence without the old executors, which know
// no fence agents, and without root's rights.
func TestFencingBetweenInstallationAndRestart(t *testing.T) {
	old, present := builds(t, release.First)
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.install(n, old)
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	for _, n := range c.members() {
		// The device lets anybody in, as one in the network does.
		if err := n.WriteFile("/etc/systemd/system/quorate-crmd.service.d/lab.conf", 0o644, "[Service]\nReadWritePaths=/run/lab\n"); err != nil {
			t.Fatal(err)
		}
		c.run(n, "chmod", "777", "/run/lab")
		c.install(n, present)
		n.Signal("crmd", syscall.SIGKILL)
	}
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	active.Kill()
	to := c.moved(active, settleTimeout)
	if out := to.Journal(t.Context(), "-u", "quorate-crmd") + c.other(active, to).Journal(t.Context(), "-u", "quorate-crmd"); !strings.Contains(out, "without the executor") {
		t.Errorf("no controller ran the fence agent itself:\n%s", out)
	}
}
