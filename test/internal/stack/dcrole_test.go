// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strconv"
	"strings"
	"testing"
)

// playDCScenario runs a scenario and fails the test if a guarantee is violated. It returns the part of
// the trace that begins with the first step.
func playDCScenario(t *testing.T, text string) string {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace strings.Builder
	if f := Run(s, &trace); f != nil {
		t.Fatal(f)
	}
	all := trace.String()
	return all[strings.LastIndex(all[:strings.Index(all, "STEP")], "\n")+1:]
}

// firstTraceTime returns the time, in seconds, of the first line of a trace that contains the text.
func firstTraceTime(t *testing.T, trace, text string) float64 {
	t.Helper()
	for line := range strings.Lines(trace) {
		if strings.Contains(line, text) {
			at, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
			if err != nil {
				t.Fatal(err)
			}
			return at
		}
	}
	t.Fatalf("the trace has no line with %q", text)
	return 0
}

// This test checks that a shutdown respects ordering constraints even if the DC changes during the shutdown. Node3
// shuts down while it runs the resource "db". The dependent resource "app" must stop on node1 before "db" stops on
// node3.
func TestShutdownRespectsOrderingWhenDCChanges(t *testing.T) {
	for _, c := range []struct{ name, faults string }{
		{"control with an earlier change", "kill node=dc daemon=crmd after=4s"},
		{"change after five seconds", "kill node=dc daemon=crmd after=4999ms"},
		{"control with a quick successor", "hang node=node2 daemon=crmd for=1s after=3500ms\nkill node=dc daemon=crmd after=100ms"},
		{"slow successor", "hang node=node2 daemon=crmd for=1700ms after=3500ms\nkill node=dc daemon=crmd after=100ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace := playDCScenario(t, `cluster nodes=3
resource name=db prefer=node3
resource name=app prefer=node1 after=db stop=20s
shutdown node=node3
`+c.faults)
			db := firstTraceTime(t, trace, "node3 agent: stop of db begins")
			app := firstTraceTime(t, trace, "node1 result of app stop/0s")
			if db < app {
				t.Errorf("G1: the stop of db began at %.3f s, but app ran until %.3f s", db, app)
			}
		})
	}
}

// This test checks that a DC that is shutting down still recovers failed resources on other nodes. Node3 begins to
// shut down while the cluster has no DC, so node3 stops its resources on its own. Node3 then becomes the DC, and a
// resource on node2 fails. A monitor detects the failure within 10 s, and node3 must begin the recovery within 30
// s of the failure.
func TestDCRecoversFailedResourcesWhileShuttingDown(t *testing.T) {
	for _, c := range []struct{ name, pause string }{
		{"control with a shutdown that a DC leads", "1s"},
		{"shutdown without a DC", "1700ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace := playDCScenario(t, `cluster nodes=3
resource name=db prefer=node3 stop=90s
resource name=web prefer=node2
shutdown node=node3
hang node=node2 daemon=crmd for=`+c.pause+` after=3500ms
kill node=dc daemon=crmd after=100ms
kill node=dc daemon=crmd after=5s
crash-service resource=web after=5s`)
			failed := firstTraceTime(t, trace, "STEP crash-service")
			if wait := firstTraceTime(t, trace, "agent: start of web begins") - failed; wait > 30 {
				t.Errorf("G4: the recovery of web began %.0f s after its failure", wait)
			}
		})
	}
}
