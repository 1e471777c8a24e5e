// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// playStartupFencing runs a scenario in which node1 is the DC and node2 runs the fence agents. Node3 is off at the
// start, so that startup fencing reboots it.
func playStartupFencing(t *testing.T, text string) (trace string) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	w := newWorld(s, &log)
	constraints := document.Section(w.nodes[0].disk.stored, "constraints")
	document.Add(constraints, "rsc_location", "id", "ban", "rsc", "switch", "node", "node1", "score", "-INFINITY")
	document.Add(constraints, "rsc_location", "id", "prefer", "rsc", "switch", "node", "node2", "score", "100")
	w.begin()
	w.nodes[2].powerOff("it has not booted")
	for events := 0; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
	}
	if w.failure != nil {
		t.Errorf("%v\n%s", w.failure, fencingLines(log.String()))
	}
	return log.String()
}

// This test checks a fencing whose success is announced only after the target has rebooted. The target must ignore the
// announcement. Startup fencing reboots node3, and the fence agent on node2 exits one second later. The DC's controller
// hangs in the meantime, and announces the successful fencing only after node3 has booted. Node3 must not conclude that
// it was fenced again after it booted.
func TestRebootedNodeIgnoresLateResultOfStartupFencing(t *testing.T) {
	const cluster = "cluster nodes=3 boot-time=10s fence-lag=1s\nresource name=web\n"
	for name, step := range map[string]string{
		"control":               "write on=switched",
		"control, short hang":   "hang node=node1 daemon=crmd on=switched for=5s",
		"the DC keeps its role": "hang node=node1 daemon=crmd on=switched for=12s",
		"the DC is replaced":    "hang node=node1 daemon=crmd on=switched for=18s",
	} {
		t.Run(name, func(t *testing.T) {
			trace := playStartupFencing(t, cluster+step)
			if strings.Contains(trace, "allegedly") || strings.Count(trace, "the fence agent starts") != 1 {
				t.Errorf("the new boot of node3 was treated as fenced:\n%s", fencingLines(trace))
			}
		})
	}
}

// fencingLines returns the lines of a trace that concern a fencing.
func fencingLines(trace string) string {
	var kept strings.Builder
	for line := range strings.Lines(trace) {
		for _, word := range []string{"STEP", "fence agent", "node3 boots", "goes down", "node2 crmd: Operation", "allegedly", "exits", "agent: start"} {
			if strings.Contains(line, word) {
				kept.WriteString(line)
				break
			}
		}
	}
	return kept.String()
}
