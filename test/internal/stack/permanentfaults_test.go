// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
)

// This test checks that a service leaves a broken node although an unrelated resource keeps failing. The service "app"
// can never start on node1, and the stop after each attempt outlasts its failure timeout.
func TestServiceLeavesBrokenNodeWhileUnrelatedResourceKeepsFailing(t *testing.T) {
	const failed = outcome.GenericError
	const text = "resource name=app stop=130s\nresource name=probe kind=clone"
	edits := []func(*etree.Element){withResourceDefault("failure-timeout", "60s"), withLocation("app", "Started", "node1", "50")}
	for name, others := range map[string][]defect{
		"control: nothing else fails": nil,
		"a clone fails on one node":   {{"node3", "probe", "start", failed}},
		"a fence device never starts": {{"node1", "switch", "start", failed}, {"node2", "switch", "start", failed}, {"node3", "switch", "start", failed}},
	} {
		defects := append(slices.Clone(others), defect{"node1", "app", "start", failed})
		t.Run(name, func(t *testing.T) { defectRun{text, edits, defects, "app"}.requireFailover(t, 100) })
	}
}

// playUntil runs a scenario for a fixed time, and returns its trace. It calls prepare before the first event, and
// observe after each event.
func playUntil(text string, end time.Duration, prepare, observe func(*world)) string {
	s, err := Parse(text)
	must(err)
	var trace strings.Builder
	w := newWorld(s, &trace)
	prepare(w)
	for w.begin(); w.now < end; w.advance() {
		observe(w)
	}
	return trace.String()
}

func (w *world) isServing(name string) bool {
	return slices.ContainsFunc(w.machines, func(m *machine) bool { return m.services[name].healthy() })
}

// This test checks that a node that cannot reach the fence device delays a cold start by only one timeout. The other
// four nodes can reach the device.
func TestUnreachableDeviceCostsOneTimeoutAtColdStart(t *testing.T) {
	for name, node := range map[string]string{"control: the node is not the DC": "node5", "the node is the DC": "node1"} {
		t.Run(name, func(t *testing.T) {
			var downUntil time.Duration
			trace := playUntil("cluster nodes=5\ndevice kind=fabric\nresource name=web", 8*time.Minute, func(w *world) {
				w.badPaths, w.defects = []badPath{{node, "fabric", "hangs"}}, []defect{{node, "fabric", "start", 0}}
			}, func(w *world) {
				if !w.isServing("web") {
					downUntil = w.now
				}
			})
			if downUntil > 90*time.Second {
				t.Errorf("web started after %v, and the agent timed out %d times on %s",
					downUntil.Round(time.Second), strings.Count(trace, "with fabric hangs"), node)
			}
		})
	}
}

// This test checks that an idle DC leaves promptly if the notifications in its plan belong to actions that have not
// begun. The clone "cache" runs nowhere yet, because it waits for a start on node2 that takes 25 minutes.
func TestIdleDCDoesNotWaitForNotificationsOfFutureActions(t *testing.T) {
	order := func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_order", "id", "db-then-cache", "first", "db", "then", "cache-clone")
	}
	for name, notify := range map[string]string{"control without notifications": "false", "with notifications": "true"} {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{edit: order, text: "cluster nodes=3\nresource name=db prefer=node2 start=25m\n" +
				"resource name=cache kind=clone notify=" + notify + "\nshutdown after=30s for=1h node=node1"}.playFor(t, 15*time.Minute)
			if !strings.Contains(trace, "handing over the dc role") && !strings.Contains(trace, "node1 crmd exits") {
				t.Error("node1 runs nothing, but is still the DC 14 minutes after its shutdown began")
			}
		})
	}
}
