// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"testing"
)

// This test checks that a machine finishes booting and joins if a drop-in delays pacemaker.service until the end of the boot.
func TestBootWithPacemakerOrderedAfterMultiUserTarget(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{"pacemaker.service.d/late.conf": "[Unit]\nAfter=multi-user.target\n"})
	c.run(n, "systemctl", "enable", "quorate.target")
	n.Kill()
	c.must(n.Boot(t.Context()))
	c.awaitOnline(n)
}

// This test checks that a start succeeds while the daemons are still stopping because the previous start was refused.
func TestStartSoonAfterRefusedStart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{
		"pacemaker.service.d/check.conf":   "[Service]\nExecStartPre=/usr/bin/test ! -e /run/refuse\n",
		"quorate-lrmd.service.d/slow.conf": "[Service]\nExecStopPost=/bin/sleep 3\n",
	})
	c.start(n)
	c.run(n, "systemctl", "stop", "quorate-crmd")
	c.awaitLine(n, wrapperStates, "^active inactive")
	c.awaitNoJobs(n)
	c.run(n, "sh", "-ec", "touch /run/refuse; ! systemctl start pacemaker; rm /run/refuse")
	c.awaitLine(n, "systemctl show -P ActiveState quorate-lrmd", "deactivating")
	c.run(n, "timeout", "15", "systemctl", "start", "pacemaker")
	c.awaitOnline(n)
}

// This test stops the controller after quorate-state@.service has last looked at the daemons, but before that unit ends.
func TestStopAtTheEndOfAStateUpdateIsNoticed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	n := c.Node(1)
	c.writeUnits(n, map[string]string{
		"quorate-state@pacemaker.service.d/stop.conf": "[Service]\nExecStartPost=/bin/sh -c " +
			"'[ -e /run/stopped ] || { touch /run/stopped; systemctl stop quorate-crmd; }'\n",
	})
	c.start(n)
	c.awaitLine(n, wrapperStates, "^active inactive")
}

// This test checks that the last command wins if it arrives while quorate-state@.service looks at the daemons.
func TestStateUpdateDoesNotUndoCommands(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, first, last, states string }{
		{"stop after start", "start pacemaker", "stop pacemaker", "active inactive\n"},
		{"start after exit", "stop quorate-crmd", "start pacemaker", "active active\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := startedCluster(t, 1)
			n := c.Node(1)
			for ms := 0; ms < 100; ms += 5 {
				script := fmt.Sprintf("systemctl %s; sleep 0.%03d; systemctl %s", tc.first, ms, tc.last)
				c.run(n, "sh", "-ec", script)
				c.awaitNoJobs(n)
				if got := c.run(n, "sh", "-c", wrapperStates); got != tc.states {
					t.Fatalf("after %q, the units are %q, want %q", script, got, tc.states)
				}
			}
		})
	}
}
