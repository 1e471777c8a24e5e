// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// playFor runs a scenario for a fixed time, whatever the checkers report. It returns the world and the trace.
func (v variant) playFor(t *testing.T, length time.Duration) (*world, string) {
	t.Helper()
	s, err := Parse(v.text)
	if err != nil {
		t.Fatal(err)
	}
	var trace strings.Builder
	w := newWorld(s, &trace)
	if v.edit != nil {
		v.edit(w.nodes[0].disk.stored)
	}
	w.begin()
	for w.now < length {
		w.advance()
	}
	return w, trace.String()
}

// This test checks that a failure expires if the planned start on another node can never run. After one crash, "app"
// is banned from node1 for a minute. Its prerequisite "disk" keeps failing to start on node2.
func TestFailureExpiresIfPlannedStartIsNeverReached(t *testing.T) {
	for name, isFatal := range map[string]bool{"control with a prerequisite that is banned": true, "the prerequisite is retried": false} {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{text: fmt.Sprintf(`cluster nodes=2 start-failure-is-fatal=%t
resource name=disk kind=clone
resource name=app after=disk beside=yes prefer=node1 failure-timeout=60s migration-threshold=1
standby node=node2 for=20s
fail-action resource=disk action=start times=5000 after=10s
crash-service resource=app after=30s`, isFatal)}.playFor(t, time.Hour)
			if !strings.Contains(trace, `attribute ^fail-count-app#.* of node1 = ""`) {
				t.Error("app is still banned from node1 an hour after a failure whose failure-timeout is one minute")
			}
		})
	}
}

// This test checks that the starts of a guest's machine are retried with a backoff if they keep failing.
func TestFailingStartOfGuestBacksOff(t *testing.T) {
	for name, guest := range map[string]string{"control without a guest": "", "the machine is a guest": "guest=g1"} {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{text: `cluster nodes=2 start-failure-is-fatal=false
resource name=vm prefer=node1 ` + guest + `
fail-action resource=vm action=start times=300
crash-service resource=vm`}.playFor(t, time.Minute)
			if n := strings.Count(trace, "result of vm start"); n > 30 {
				t.Errorf("vm was started %d times within a minute", n)
			}
		})
	}
}

// This test checks that a promotion is retried after every recovery while a slow start keeps a transition running.
// The agent would succeed at its next attempt, and the cluster is idle for most of the hour.
func TestPromotionIsRetriedAfterFourFailuresDuringLongStart(t *testing.T) {
	for _, c := range []struct {
		name, start string
		failures    int
	}{
		{"control with three failures", "12m", 3},
		{"control without a long start", "1ms", 4},
		{"four failures", "12m", 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, _ := variant{text: fmt.Sprintf(`cluster nodes=3 cluster-recheck-interval=0
resource name=db kind=promotable max=1
resource name=warehouse start=%s
fail-action resource=db action=promote times=%d after=0s`, c.start, c.failures)}.playFor(t, time.Hour)
			if !slices.ContainsFunc(w.nodes, func(m *machine) bool { s := m.services["db"]; return s.active() && s.promoted }) {
				t.Error("db is not promoted after an hour")
			}
		})
	}
}

// This test checks that the promoted role leaves its preferred node if promotions fail there, even if the stop of the
// failed instance takes longer than failure-timeout.
func TestFailedPromotionFailsOverIfStopOutlastsFailureTimeout(t *testing.T) {
	prefer := func(root *etree.Element) {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location",
			"id", "prefer-db", "rsc", "db-clone", "role", "Promoted", "node", "node2", "score", "1000")
	}
	failure := regexp.MustCompile(`(node\d) result of db promote/0s: exit [1-9]`)
	for name, stop := range map[string]string{"control with a shorter stop": "50s", "the stop outlasts the timeout": "70s"} {
		t.Run(name, func(t *testing.T) {
			_, trace := variant{edit: prefer, text: `cluster nodes=3
resource name=db kind=promotable failure-timeout=60s migration-threshold=1 stop=` + stop + `
fail-action resource=db action=promote times=50 after=0s`}.playFor(t, 20*time.Minute)
			var nodes []string
			for _, m := range failure.FindAllStringSubmatch(trace, -1) {
				nodes = append(nodes, m[1])
			}
			if len(slices.Compact(slices.Clone(nodes))) < 2 {
				t.Errorf("no other node was tried; the promotions failed on %v", nodes)
			}
		})
	}
}

// This test checks that the remaining instances are told that the DC's instance has stopped, however long that stop
// takes. Node1 is the DC. The scenario contains no fault.
func TestSlowStopOfDepartingDCIsNotified(t *testing.T) {
	for _, c := range []struct{ name, node, stop string }{
		{"control with a shorter stop", "node1", "20s"},
		{"control with a node that is not the DC", "node3", "40s"},
		{"the stop on the DC takes 40 seconds", "node1", "40s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, trace := variant{text: "cluster nodes=3\nresource name=db kind=clone notify=true stop=" + c.stop +
				"\nshutdown for=1h node=" + c.node}.playFor(t, 5*time.Minute)
			_, after, hasStopped := strings.Cut(trace, c.node+" result of db stop")
			if !hasStopped {
				t.Fatal("db has not stopped")
			}
			if !strings.Contains(after, "node2 result of db notify") {
				t.Error("node2 has not been notified after the stop")
			}
		})
	}
}

// This test checks that an idle DC passes on its role and leaves although nothing changes in the CIB. A start on
// node2 takes 25 minutes. In the last case, a constraint keeps the DC from ever being probed for that resource.
func TestIdleDCLeavesWhileCIBIsQuiet(t *testing.T) {
	neverProbe := func(root *etree.Element) {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location",
			"id", "no-db", "rsc", "db", "node", "node1", "score", "-INFINITY", "resource-discovery", "never")
	}
	const text = "cluster nodes=3 fencing=watchdog\nresource name=db prefer=node2 start=25m\nshutdown after=30s for=1h node=node1"
	leavesSoon := func(text string) func(*testing.T) {
		return func(t *testing.T) {
			if _, trace := (variant{text: text}).playFor(t, 5*time.Minute); !strings.Contains(trace, "handing over the dc role") {
				t.Error("node1 is still the DC after more than four minutes")
			}
		}
	}
	t.Run("control with a write", leavesSoon(text+"\nwrite after=1m"))
	t.Run("the role is passed on", leavesSoon(text))
	t.Run("the node is not reset", func(t *testing.T) {
		_, trace := variant{text: text, edit: neverProbe}.playFor(t, 30*time.Minute)
		bad := regexp.MustCompile(`.* node1 (crmd: exiting without completing the shutdown|goes down).*`)
		if lines := bad.FindAllString(trace, -1); lines != nil {
			t.Errorf("G3: node1 is healthy and runs nothing, but its shutdown has failed:\n%s", strings.Join(lines, "\n"))
		}
	})
}
