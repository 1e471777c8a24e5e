// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks how the peers of a node react when messagingd dies on that node. If systemd is going to restart
// the daemon, the peers must wait for up to the token timeout, because a restart can take seconds on a busy
// machine. If systemd is not going to restart the daemon, the peers must remove the node without waiting.
func TestPeersWaitForDeadMessagingDaemonOnlyIfSystemdWillRestartIt(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	for _, n := range c.members() {
		c.configureNode(n, strings.Replace(lab.CorosyncConf(3), "token: 800", "token: 15000", 1))
	}
	c.start(c.members()...)
	c.awaitOnline(c.members()...)
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	c.awaitIdle()

	c.overrideMessaging(active, "RestartSec=4s")
	// Kill the daemon twice, so that the test also covers a daemon that inherited its socket from the previous
	// process.
	for range 2 {
		c.killDaemon(active, active, daemonName{"messagingd", true})
	}
	if r := c.Fence().Records(); len(r) != 0 {
		t.Fatalf("got fencing operations %+v, want none", r)
	}

	c.overrideMessaging(active, "Restart=no")
	active.Signal("messagingd", syscall.SIGKILL)
	c.awaitMove(active, settleTimeout)
	// Search the logs of both peers, because only one peer might have noticed that the daemon's port is closed.
	// That peer then forms the new ring immediately.
	var logs []string
	for _, n := range c.members() {
		if n != active {
			logs = append(logs, c.run(n, "journalctl", "-u", "quorate-messagingd"))
		}
	}
	if log := strings.Join(logs, "\n"); !strings.Contains(log, "its kernel refuses packets") {
		t.Errorf("no peer noticed the closed port of %s:\n%s", active.Name, log)
	}
}

// overrideMessaging changes a setting of messagingd's unit until the node reboots.
func (c *cluster) overrideMessaging(n *lab.Node, setting string) {
	c.t.Helper()
	const dir = "/run/systemd/system/quorate-messagingd.service.d"
	c.run(n, "sh", "-c", `mkdir -p "$0" && printf '[Service]\n%s\n' "$1" >"$0/test.conf"`, dir, setting)
	c.run(n, "systemctl", "daemon-reload")
}
