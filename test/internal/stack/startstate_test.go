// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// In these scenarios, node2 has PCMK_node_start_state=standby, and the resource "web" prefers node2.
func TestNodeJoinsInStandbyOnceForEachStart(t *testing.T) {
	const online = "standby node=node2 for=1s\n" // The step ends by putting the node online.
	for name, tt := range map[string]struct {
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
	} {
		t.Run(name, func(t *testing.T) {
			for timing := range 3 {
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
	for name, after := range map[string]string{"after the first plan": "60s", "before the first plan": "18s"} {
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
