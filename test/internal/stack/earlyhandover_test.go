// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"regexp"
	"strings"
	"testing"
)

// expectNoReset runs a scenario, and checks that the watchdog of no node expires.
func expectNoReset(t *testing.T, text string) {
	t.Helper()
	if line := regexp.MustCompile(`.*its watchdog expired`).FindString(playDCScenario(t, text)); line != "" {
		t.Errorf("G3: nothing has failed, but a node was reset:\n%s", line)
	}
}

// This test checks that an idle DC does not take away the quorum of a node that is still stopping a resource. Node1 is
// the DC, and db stops on node2 well within its timeout. In the control, the stop ends before the DC would hand over.
func TestIdleDCKeepsQuorumUntilStopElsewhereHasEnded(t *testing.T) {
	for name, stop := range map[string]string{"control with a short stop": "20s", "long stop": "3m"} {
		t.Run(name, func(t *testing.T) {
			expectNoReset(t, `cluster nodes=3 fencing=watchdog
resource name=db prefer=node2 stop=`+stop+`
shutdown node=node3 for=30m healed=yes
disable resource=db for=30m
shutdown node=node1 for=30m after=2s`)
		})
	}
}

// This test checks that a DC that shuts down finishes its transition if the only other node cannot run the scheduler.
// Node2 is the DC. Its resources move to node1, where web must start as soon as the slow start of db has ended.
func TestIdleDCDoesNotHandOverToNodeWithoutScheduler(t *testing.T) {
	for name, fault := range map[string]string{"control": "write", "pengined keeps crashing": "crash-loop node=node1 daemon=pengined for=15m"} {
		t.Run(name, func(t *testing.T) {
			trace := playDCScenario(t, `cluster nodes=2
resource name=db prefer=node2 start=3m
resource name=web after=db prefer=node2
shutdown node=node1 for=5s healed=yes
`+fault+` healed=yes
shutdown node=node2 for=30m after=90s`)
			trace = trace[strings.LastIndex(trace[:strings.Index(trace, "STEP shutdown node=node2")], "\n")+1:]
			db := firstTraceTime(t, trace, "Result of start operation for db on node1")
			if web := firstTraceTime(t, trace, "Result of start operation for web on node1"); web > db+10 {
				t.Errorf("G4: web starts %.0f s after db", web-db)
			}
		})
	}
}
