// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
)

// afterColdStart runs the scheduler for a cluster that has lost its status section and has not yet connected to
// the remote node "far".
func afterColdStart(t *testing.T, nodeState, more string) waitingGraph {
	t.Helper()
	root, err := terse.CIB(strings.ReplaceAll(`option dc-version=2.1.5-quorate
node n1 STATE
node n2 STATE
xml nodes <node id="far" uname="far" type="remote"/>
primitive f stonith:fence_x
primitive far ocf:pacemaker:remote
primitive p
primitive base
order o base p
location ban base far -INFINITY
`, "STATE", nodeState) + more)
	if err != nil {
		t.Fatal(err)
	}
	return waitingGraphOf(graphOfCIB(t, root))
}

const (
	shuttingDown = "transient.shutdown=1700000000"
	fencingOfFar = "stonith-far-reboot@far"
)

func TestRemoteNodeIsNotFencedWhileNoNodeCanHostItsConnection(t *testing.T) {
	for name, c := range map[string]struct{ nodeState, history string }{
		"standby":                      {"attr.standby=on", ""},
		"shutdown":                     {shuttingDown, ""},
		"shutdown during a connection": {shuttingDown, "ran n1 far start rc=193 status=-1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := afterColdStart(t, c.nodeState, c.history)
			w.checkAbsent(t, "stonith-far")
			if c.nodeState == shuttingDown {
				w.checkOrder(t, "do_shutdown-n2@n2", "do_shutdown-n1@n1")
			}
		})
	}
}

func TestPrerequisiteStopsAfterUnprobedRemoteNodeIsFenced(t *testing.T) {
	afterColdStart(t, shuttingDown, "ran n1 base start").checkOrder(t, fencingOfFar, "base_stop_0@n1")
}

func TestUnreachableRemoteNodeIsFencedAfterColdStart(t *testing.T) {
	if w := afterColdStart(t, "attr.standby=on", "ran n1 far start rc=1"); w[fencingOfFar] == nil {
		t.Errorf("the remote node is not fenced: %v", w)
	}
}

// If concurrent fencing is disabled, fencing actions run one after another, followed by the DC's shutdown. That order
// must be kept when one fencing in the sequence is postponed.
func TestFencingActionsStayInOrderIfOneIsPostponed(t *testing.T) {
	const serial, first = "option concurrent-fencing=false\nnode a lost\n", "stonith-a-reboot@a"
	w := afterColdStart(t, shuttingDown, serial)
	w.checkAbsent(t, "stonith-far")
	w.checkOrder(t, first, "do_shutdown-n1@n1")
	afterColdStart(t, shuttingDown, serial+"node z lost").checkOrder(t, first, "stonith-z-reboot@z")
}
