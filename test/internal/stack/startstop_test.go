// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// In these scenarios, node2 has PCMK_node_start_state=standby, and the resource "web" prefers node2.
func TestNodeJoinsInStandbyOnceForEachStart(t *testing.T) {
	const online = "standby node=node2 for=1s\n" // The step ends by putting the node online.
	for name, tt := range sampleMap(map[string]struct {
		steps         string
		starts, stops int // of "web" on node2
	}{
		"cold start":           {steps: "write\n"},
		"first node to boot":   {steps: "cold-start first=node2 gap=30s\n"},
		"change of DC":         {steps: "power-off node=node2 for=20s\nkill node=dc daemon=crmd on=join\n"},
		"online":               {steps: online, starts: 1},
		"online and new DC":    {steps: online + "kill node=dc daemon=crmd after=30s\n", starts: 1},
		"online and crash":     {steps: online + "kill node=node2 daemon=crmd after=30s\n", starts: 1},
		"online and fencing":   {steps: online + "fence node=node2 after=30s\n", starts: 1},
		"online and shutdown":  {steps: online + "shutdown node=node2 for=20s after=30s\n", starts: 1, stops: 1},
		"online and all nodes": {steps: online + "cold-start first=node2 gap=5s after=30s\n", starts: 1},
	}) {
		t.Run(name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
				text := "cluster nodes=3 start-standby=node2\nresource name=web prefer=node2\n" + tt.steps
				trace, failure := variant{text: text}.play(t, timing)
				starts, stops := strings.Count(trace, "node2 agent: start of web begins"), strings.Count(trace, "node2 agent: stop of web begins")
				if strings.Contains(trace, "has had no effect") {
					t.Errorf("timing %d: the node has not noticed its standby", timing)
				}
				if failure != nil || starts != tt.starts || stops != tt.stops {
					t.Errorf("timing %d: got %d starts and %d stops on node2, want %d and %d; failure: %v",
						timing, starts, stops, tt.starts, tt.stops, failure)
				}
			}
		})
	}
}

// Node2 starts while it is cut off. It must still be in standby after the merge.
func TestStartStateSurvivesMerge(t *testing.T) {
	_, trace := variant{text: `cluster nodes=3 start-standby=node2 fencing=none
resource name=web prefer=node2
standby node=node2 for=1s
shutdown node=node2 for=20s after=20s
partition node=node2 for=90s after=11s
`}.playFor(t, 4*time.Minute)
	if _, after, _ := strings.Cut(trace, "STEP partition"); strings.Contains(after, "node2 agent: start of web begins") {
		t.Error("node2 has started web, although nobody has put it online")
	}
}

// After a cold start, node1 and node2 have quorum and wait for node3. Meanwhile, the administrator puts node2 in
// standby and then online.
func TestStartStateKeepsLaterOnlineCommand(t *testing.T) {
	for name, after := range sampleMap(map[string]string{"after the first plan": "60s", "before the first plan": "18s"}) {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{text: `cluster nodes=3 start-standby=node2
resource name=web prefer=node2
standby node=node2 for=1s
cold-start first=node1 gap=15s after=20s
standby node=node2 for=1s after=` + after + "\n"}.playFor(t, 3*time.Minute)
			_, trace, _ = strings.Cut(trace, "STEP cold-start")
			before, rest, _ := strings.Cut(trace, "STEP standby")
			if !strings.Contains(before, "node joined [node node2") || strings.Count(rest, "the administrator's write ends: <nil>") != 2 {
				t.Fatal("node2 has not joined before the command, or the command has failed")
			}
			if !strings.Contains(rest, "node2 agent: start of web begins") {
				t.Errorf("node2 stays in standby; the DC has overwritten the command: %t", strings.Contains(rest, "setting the standby attribute"))
			}
		})
	}
}

// This test checks that a node does not count as cleanly stopped before it has been probed. After a power failure,
// the init system of node2 starts the service "db" at boot. Node2 joins, and its stack is stopped while the DC is
// still waiting for the last node. The service must not start elsewhere until it has stopped on node2, or node2 has
// been fenced.
func TestShutdownBeforeFirstPlanDoesNotDuplicateService(t *testing.T) {
	for _, c := range sample([]struct{ name, after string }{
		{"control with a shutdown after the probes", "40s"},
		{"shutdown before the first plan", "8s"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=4
resource name=db prefer=node1
power-off node=node4 for=15s
power-off node=node1,node2,node3 for=2s after=1ms
shutdown node=node2 for=5m after=` + c.after)
			if err != nil {
				t.Fatal(err)
			}
			var trace bytes.Buffer
			w := newWorld(s, &trace)
			w.begin()
			node2 := w.machine("node2")
			firstBoot := node2.boots
			for started := false; w.failure == nil && !w.finished; w.advance() {
				if !started && node2.on && node2.boots > firstBoot {
					started = true
					node2.startByHand("db")
				}
			}
			if w.failure != nil {
				t.Errorf("%v\n%s", w.failure, stepsAndActions(trace.String()))
			}
		})
	}
}

// This test checks that a DC that shuts down finishes its transition if the only other node cannot run the scheduler.
// Node2 is the DC. Its resources move to node1, where web must start as soon as the slow start of db has ended.
func TestIdleDCDoesNotHandOverToNodeWithoutScheduler(t *testing.T) {
	for name, fault := range sampleMap(map[string]string{"control": "write", "pengined keeps crashing": "crash-loop node=node1 daemon=pengined for=15m"}) {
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
