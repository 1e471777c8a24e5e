// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// reportReset returns the first line of a trace in which a machine goes down, or "" if there is none. Tests use
// reportReset to detect needless resets, because the general checkers allow the reset of any node that has had a
// daemon outage.
func reportReset(trace string) string {
	for line := range strings.Lines(trace) {
		if strings.Contains(line, "goes down") {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

func (v variant) replacing(part, with string) variant {
	v.text = strings.Replace(v.text, part, with, 1)
	return v
}

func TestWatchdogDoesNotResetRepairedNode(t *testing.T) {
	v := variant{text: `cluster fencing=watchdog
resource name=web prefer=node2
kill node=node3 daemon=cibd for=60s
move resource=web to=node3 after=25s`}
	keepsGuarantees(t, v.replacing("60s", "30s"), v, reportReset)
}

// This test checks that the DC can shut down in maintenance mode while a daemon on node2 is down. Without that
// daemon, node2 cannot record that its recurring monitor was canceled. The DC must not wait forever for that
// record.
func TestDCShutsDownWhilePeerDaemonIsDown(t *testing.T) {
	const (
		setup       = "cluster fencing=watchdog\nresource name=web prefer=node2\nresource name=db prefer=node1\n"
		outage      = "kill node=node2 daemon=cibd for=30m\n"
		maintenance = "maintenance for=40m"
		shutdown    = "shutdown node=dc after=30s"
	)
	control := variant{text: setup + maintenance + "\n" + outage + shutdown}
	faulty := variant{text: setup + outage + maintenance + " after=2s\n" + shutdown}
	check := func(trace string) string {
		if !strings.Contains(trace, "crmd exits: <nil>") {
			return "the DC did not complete its shutdown"
		}
		return ""
	}
	t.Run("cibd", func(t *testing.T) {
		keepsGuarantees(t, control, faulty, func(trace string) string { return check(trace) + reportReset(trace) })
	})
	t.Run("lrmd", func(t *testing.T) { // Use a fence device, because a watchdog cannot be fed without lrmd.
		with := func(v variant) variant { return v.replacing("cibd", "lrmd").replacing("watchdog", "device") }
		keepsGuarantees(t, with(control), with(faulty), check)
	})
}

// This test checks that a service is recovered if its node leaves without recording the service's stop. Node2
// stops the service while node2's CIB daemon is down, and then leaves the cluster. The CIB still shows the service
// on node2, but the cluster must recover the service anyway.
func TestServiceRecoversIfNodeLeavesWithoutRecordingStop(t *testing.T) {
	for name, steps := range map[string]string{
		"standby":  "kill node=node2 daemon=cibd for=5m\nstandby node=node2 after=2s",
		"shutdown": "shutdown node=node2\nkill node=node2 daemon=cibd after=2s",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: "cluster fencing=watchdog\nresource name=web prefer=node2 stop=5s\n" + steps}
			keepsGuarantees(t, v.replacing("watchdog", "device"), v, nil)
		})
	}
}

func TestIdleNodeIsNotResetIfItsCIBDaemonDiesInMaintenance(t *testing.T) {
	v := variant{text: `cluster fencing=watchdog
resource name=web prefer=node2 kind=vm
maintenance for=6m
kill node=node3 daemon=cibd for=5m`}
	keepsGuarantees(t, v.without(" kind=vm"), v, reportReset)
}

// This test checks that a node does not leave the cluster while its executor is down. The node needs the executor in
// order to stop its resources before it leaves.
//
// A node leaves the cluster once one of its daemons has been down for 18 s. On node2, the CIB daemon fails first. The
// executor fails 8 s later and stays down for 14 s, so the executor is still down when the CIB daemon's outage reaches
// 18 s. The test examines the trace, because the general checkers allow a second copy of a resource if fencing is
// disabled.
func TestNodeWaitsForExecutorBeforeLeavingCluster(t *testing.T) {
	v := variant{text: `cluster fencing=none
resource name=web prefer=node2
kill node=node2 daemon=cibd for=4m
kill node=node2 daemon=lrmd for=14s after=8s`}
	keepsGuarantees(t, v.replacing("14s", "4s"), v, func(trace string) string {
		_, outage, _ := strings.Cut(trace, "STEP kill")
		before, _, hasStarted := strings.Cut(outage, "agent: start of web")
		if !hasStarted || !strings.Contains(before, "result of web stop/0s: exit 0") {
			return "web was not stopped on node2 and then started elsewhere"
		}
		return ""
	})
}
