// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// The nodes share the host's kernel, so these tests use stand-ins for DLM. The tests in test/vms use the real one.

// fakeLockspaces makes each directory that a test creates in /sys/kernel/dlm look like a lockspace of the node.
const fakeLockspaces = "mount -t tmpfs tmpfs /sys/kernel && mkdir /sys/kernel/dlm /run/dlm_controld"

// dlmStandIn ignores SIGTERM while there are lockspaces, as dlm_controld does. It records whether messagingd outlived it.
const dlmStandIn = `#!/bin/sh
echo $$ >/run/dlm_controld/dlm_controld.pid
trap '[ -n "$(ls /sys/kernel/dlm)" ] || { pidof messagingd >/run/outlived; exit 0; }' TERM
while :; do sleep 0.1; done
`

// dlmUnit has the dependency and the kill settings of Debian's dlm.service.
const dlmUnit = `[Unit]
Requires=corosync.service
After=corosync.service
[Service]
ExecStart=/usr/local/sbin/dlm_controld
SendSIGKILL=no
`

func (c *cluster) awaitMessagingStaysDown(n *lab.Node, message string) {
	c.t.Helper()
	// systemd would show the state "activating" between two attempts.
	c.awaitLine(n, "systemctl show -p ActiveState -p ExecMainStatus quorate-messagingd", `ExecMainStatus=100\s+ActiveState=failed`)
	c.awaitLine(n, "journalctl -u quorate-messagingd", message)
}

func TestNodeStaysOutIfExpelledOrIfStandInLockspaceIsAbandoned(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	other, n := c.members()[0], c.members()[1]
	const votes = "corosync-quorumtool -s"
	c.run(other, "systemctl", "start", "corosync")
	c.run(n, "systemctl", "start", "corosync")
	c.awaitLine(other, votes, "Total votes: +2")

	c.run(other, "corosync-cfgtool", "-k", "2")
	c.awaitMessagingStaysDown(n, "another node killed this daemon.*stays out")
	c.awaitLine(other, votes, "Total votes: +1")
	c.awaitLine(n, "systemctl is-active corosync", "inactive")
	c.run(n, "systemctl", "start", "corosync")
	c.awaitLine(other, votes, "Total votes: +2")

	c.run(n, "sh", "-c", fakeLockspaces+" /sys/kernel/dlm/web")
	c.run(n, "systemctl", "kill", "--signal=KILL", "quorate-messagingd")
	c.awaitMessagingStaysDown(n, `abandoned DLM lockspaces \(web\).*reset`)
	c.awaitLine(other, votes, "Total votes: +1")
	c.awaitLine(n, "systemctl is-active corosync", "inactive")
	if r := c.try(n, "systemctl", "start", "quorate-messagingd"); r.Code == 0 {
		t.Errorf("the daemon started although a lockspace is abandoned: %v", r)
	}
	c.run(n, "corosync", "-t")
	c.awaitLine(n, "quorate check", `node2 has abandoned DLM lockspaces \(web\)`)
}

func TestStopOfCorosyncWaitsForStandInDLM(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 1)
	n := c.members()[0]
	for path, text := range map[string]string{"/usr/local/sbin/dlm_controld": dlmStandIn, "/etc/systemd/system/dlm.service": dlmUnit} {
		if err := n.WriteFile(path, 0o755, text); err != nil {
			t.Fatal(err)
		}
	}
	c.run(n, "sh", "-c", fakeLockspaces+" && systemctl daemon-reload")
	const byHand, warning = "systemd-run --collect dlm_controld", "in use: web. Unmount.*or this node will be fenced"
	// prepare starts the node and DLM, and returns a command that prints what the node logs from then on.
	prepare := func(startDLM string) (journal string) {
		c.run(n, "sh", "-ec", "rm -f /run/outlived /run/dlm_controld/*; systemctl start quorate.target; mkdir /sys/kernel/dlm/web; "+startDLM)
		c.awaitLine(n, "cat /run/dlm_controld/dlm_controld.pid", `\d`)
		cursor := c.run(n, "sh", "-c", "journalctl --sync; journalctl -n 1 -o export | sed -n 's/^__CURSOR=//p'")
		return "journalctl --after-cursor='" + strings.TrimSpace(cursor) + "'"
	}
	awaitCleanStop := func() {
		t.Helper()
		c.run(n, "rmdir", "/sys/kernel/dlm/web")
		c.awaitLine(n, "systemctl list-jobs", "No jobs")
		if pid := c.run(n, "cat", "/run/outlived"); strings.TrimSpace(pid) == "" {
			t.Error("messagingd stopped before dlm_controld")
		}
	}
	for _, tc := range []struct{ startDLM, stop string }{
		{"systemctl start dlm", "stop corosync"},
		{"systemctl start dlm", "stop quorate.target"},
		{byHand, "stop pacemaker corosync"},
		{byHand, "restart corosync"},
	} {
		journal := prepare(tc.startDLM)
		c.run(n, "sh", "-c", "systemctl --no-block "+tc.stop)
		c.awaitLine(n, journal, warning)
		awaitCleanStop()
	}

	// The shell refuses to stop the node, and a start cancels a stop that is waiting.
	journal := prepare(byHand)
	before := c.run(n, "pidof", "messagingd", "dlm_controld", "-x")
	if r := c.try(n, "crm", "cluster", "restart"); r.Code == 0 || !strings.Contains(r.String(), "lockspaces are in use: web") {
		t.Errorf("the shell did not refuse the restart: %v", r)
	}
	c.run(n, "systemctl", "stop", "--no-block", "corosync")
	c.awaitLine(n, journal, "To cancel the stop, run: systemctl start quorate.target")
	c.run(n, "systemctl", "start", "quorate.target")
	c.awaitOnline(n)
	if now := c.run(n, "pidof", "messagingd", "dlm_controld", "-x"); now != before {
		t.Errorf("the processes changed from %q to %q", before, now)
	}

	// The wait has a limit.
	c.run(n, "sh", "-c", "echo DLM_STOP_TIMEOUT=1 >>/etc/default/quorate; systemctl stop corosync")
	c.awaitLine(n, journal, "stopping while DLM lockspaces are in use.*web")
	c.try(n, "systemctl", "start", "quorate.target")
	c.awaitMessagingStaysDown(n, "abandoned DLM lockspaces")
}
