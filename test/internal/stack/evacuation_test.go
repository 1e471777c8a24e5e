// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// The tests in this file examine the traces, because the checkers are too lenient when fencing is disabled.
// Without fencing, the checkers allow the cluster to assume that a failed node runs nothing. The checkers also do
// not require a recovery while the failed node is still in the ring.

const crashLoopAfterJoins = "crash-loop node=node1 daemon=crmd lives=20ms down=0s for=3m\n"

func TestRecoveryFromCrashLoopWhenFencingIsDisabled(t *testing.T) {
	const (
		stopped = "node1 result of web stop/0s: exit 0"
		started = "node2 agent: start of web begins"
		web     = "resource name=web prefer=node1"
	)
	for name, tc := range map[string]struct {
		cluster, lines string
		want           []string // the events that must follow the beginning of the crash loop, in this order
	}{
		"quick stop": {"", web + "\n" + crashLoopAfterJoins, []string{stopped, started, "to crash-looping"}},
		"slow stop":  {"", web + " stop=60s\n" + crashLoopAfterJoins, []string{stopped, started, "to crash-looping"}},
		"slow stop on another node": {
			"", web + "\nresource name=ip after=web prefer=node2 stop=60s\n" + crashLoopAfterJoins, []string{stopped, started},
		},
		"maintenance": {
			"", web + "\nmaintenance for=60s\n" + strings.Replace(crashLoopAfterJoins, "\n", " after=1s\n", 1), []string{stopped, started},
		},
		"no plan fits into the life of a controller": {
			" compute-time=2s",
			"resource name=web prefer=node2\n" + crashLoopAfterJoins + "crash-service resource=web after=1s",
			[]string{"to crash-looping", started, "controller stays up"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			trace, failure := variant{text: "cluster nodes=2 fencing=none" + tc.cluster + "\n" + tc.lines}.play(t, 0)
			if failure != nil {
				t.Fatal(failure)
			}
			_, trace, _ = strings.Cut(trace, "STEP crash-loop")
			previous := 0
			for _, event := range tc.want {
				at := strings.Index(trace, event)
				if at < previous {
					t.Fatalf("%q is missing or comes too early; want the order %q", event, tc.want)
				}
				previous = at
			}
		})
	}
}

func TestResourceMovesBackAfterCrashLoopEnds(t *testing.T) {
	trace, failure := variant{text: `cluster nodes=2 fencing=none
resource name=web prefer=node1
crash-loop node=node1 daemon=crmd lives=20ms down=0s for=5s`}.play(t, 0)
	if failure != nil {
		t.Fatal(failure)
	}
	_, trace, _ = strings.Cut(trace, "node2 agent: start of web begins")
	if !strings.Contains(trace, "node1 agent: start of web begins") {
		t.Error("web did not move away from its preferred node and back")
	}
}
