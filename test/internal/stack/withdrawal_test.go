// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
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

// This test checks that the DC can shut down in maintenance mode while a daemon on node2 is down. Without that
// daemon, node2 cannot record that its recurring monitor was canceled. The DC must not wait forever for that
// record.
func TestDCShutsDownWhilePeerDaemonIsDown(t *testing.T) {
	tier.RequireFull(t)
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

// This test checks how the cluster treats a node whose CIB daemon is down. During maintenance mode, the node must
// not be reset and must not stop its resource. After maintenance mode ends, the cluster must recover the resource.
// The test searches the simulation's trace, because the general checkers allow any fencing or stop on such a node.
func TestNodeWithoutCIBDaemonIsLeftAloneUntilMaintenanceEnds(t *testing.T) {
	for _, fencing := range sample([]string{"device", "watchdog"}) {
		for _, node := range sample([]string{"node1", "node2"}) {
			for _, fault := range sample([]string{"kill", "crash-loop"}) {
				t.Run(fencing+"/"+node+"/"+fault, func(t *testing.T) {
					trace, failure := variant{text: "cluster fencing=" + fencing + "\n" +
						"resource name=web prefer=" + node + "\n" +
						fault + " node=" + node + " daemon=cibd for=4m\n" +
						"maintenance for=90s after=8s via=node3\n" +
						"write after=80s via=node3\n"}.play(t, 0)
					if failure != nil {
						t.Fatal(failure)
					}
					during, after, _ := strings.Cut(trace, "STEP write")
					for _, event := range []string{"goes down", "agent: stop of web"} {
						if strings.Contains(during, event) {
							t.Errorf("%q happened in maintenance mode", event)
						}
					}
					if !strings.Contains(after, "agent: start of web") {
						t.Error("web was not recovered after maintenance had ended")
					}
				})
			}
		}
	}
}

// The test of crash loops examines the trace, because the checkers are too lenient when fencing is disabled.
// Without fencing, the checkers allow the cluster to assume that a failed node runs nothing. The checkers also do
// not require a recovery while the failed node is still in the ring.

const crashLoopAfterJoins = "crash-loop node=node1 daemon=crmd lives=20ms down=0s for=3m\n"

func TestRecoveryFromCrashLoopWhenFencingIsDisabled(t *testing.T) {
	tier.RequireFull(t)
	const (
		stopped = "node1 result of web stop/0s: exit 0"
		started = "node2 agent: start of web begins"
		web     = "resource name=web prefer=node1"
	)
	for name, tc := range sampleMap(map[string]struct {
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
	}) {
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

// An outageCase describes a scenario and a text that is expected in its trace. The text must appear soon after a given
// step of the scenario.
type outageCase struct {
	scenario string        // the scenario's text, in which TRIGGER is a placeholder
	trigger  string        // replaces TRIGGER in the run that provokes the bug
	control  string        // replaces TRIGGER in the control run
	from     string        // the scenario step from which the time limit is measured
	want     string        // the text that the trace must contain
	within   time.Duration // the time allowed
}

func (c outageCase) run(t *testing.T) {
	for name, text := range sampleMap(map[string]string{"control": c.control, "trigger": c.trigger}) {
		t.Run(name, func(t *testing.T) {
			s := parse(t, strings.ReplaceAll(c.scenario, "TRIGGER", text))
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			runUntil := func(text string) bool {
				for deadline := w.now + 25*time.Minute; w.failure == nil && !w.finished && w.now < deadline; {
					trace.Reset()
					if w.advance(); strings.Contains(trace.String(), text) {
						return true
					}
				}
				return false
			}
			if !runUntil("STEP " + c.from) {
				t.Fatalf("the step %q did not run (failure: %v)", c.from, w.failure)
			}
			began := w.now
			found := runUntil(c.want)
			took := (w.now - began).Round(time.Second)
			if t.Logf("%q: found=%t after %v", c.want, found, took); !found || took > c.within {
				t.Errorf("want %q within %v (failure: %v)", c.want, c.within, w.failure)
			}
		})
	}
}

// This test checks that an unrecorded stop does not block a recovery under a new DC. Node3 stops the resource web,
// but cannot record the stop because its CIB daemon is down. The DC then changes. The new DC must still start web
// on another node within 40 s.
func TestNewDCRecoversResourceWhoseStopWasNotRecorded(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node3
			resource name=app prefer=node1
			TRIGGER
			kill node=node3 daemon=cibd for=20m
			standby node=node3 after=1s
			shutdown node=dc for=20s after=1s`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "agent: start of web begins", within: 40 * time.Second,
	}.run(t)
}

// This test checks that a node leaves the cluster if the DC is waiting for a result that the
// node cannot record. Node2 stops the resource web, but its CIB daemon is down. Node2 must
// leave so that web can start elsewhere, even if node2 also runs an unmanaged resource.
func TestNodeLeavesClusterAfterUnrecordedStop(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node2 stop=5s
			resource name=app prefer=node2
			TRIGGER
			kill node=node2 daemon=cibd for=20m
			move resource=web to=node3 after=2s`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "agent: start of web begins", within: 2 * time.Minute,
	}.run(t)
}

// This test checks that an administrator can stop the cluster stack on a node whose CIB daemon has failed. The
// node runs no resources. docs/operations/limits.md tells administrators to stop the stack in this situation.
func TestIdleNodeShutsDownWithoutCIBDaemon(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node3
			resource name=app prefer=node1
			TRIGGER
			kill node=node2 daemon=cibd for=40m
			shutdown node=node2 for=2m after=10s`,
		trigger: "unmanage resource=app", control: "write",
		from: "shutdown", want: "node2 the stack has stopped", within: time.Minute,
	}.run(t)
}

// This test checks that a node whose executor has failed leaves the cluster cleanly when an administrator stops
// its cluster stack. The node runs no resources, and the clean exit keeps the node from being fenced.
// docs/operations/limits.md tells administrators to stop the stack in this situation.
func TestIdleNodeLeavesCleanlyWithoutExecutor(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node3
			resource name=app prefer=node1
			TRIGGER
			kill node=node2 daemon=lrmd for=6m
			shutdown node=node2 for=2m after=30s`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "node2 the stack has stopped", within: time.Minute,
	}.run(t)
}

// This test checks that a node leaves the cluster after it has stopped its resources on its own. Fencing is
// disabled, so node3 stops the resource web by itself when its CIB daemon stays down. Node3 must then leave,
// because otherwise the other nodes would never start web.
func TestNodeStopsResourcesAndLeavesWhenFencingIsDisabled(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3 fencing=none
			resource name=web prefer=node3
			resource name=app prefer=node1
			TRIGGER
			kill node=node3 daemon=cibd for=20m`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "agent: start of web begins", within: 40 * time.Second,
	}.run(t)
}

// This test checks that a recovery does not wait for a probe whose result cannot be recorded. The CIB daemon on
// node3, which runs no resources, dies while node3 is probing the resource web. Then web crashes on node1. The
// cluster must begin to start web within 30 s after the CIB daemon died, even if an unrelated resource is
// unmanaged.
func TestRecoveryDoesNotWaitForProbeOnNodeWithoutCIBDaemon(t *testing.T) {
	for name, isManaged := range sampleMap(map[string]bool{"control": true, "unmanaged": false}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3
				resource name=web prefer=node1 monitor=3s
				resource name=app prefer=node1
				ban resource=app node=node3
				write
				refresh resource=web
				kill node=node3 daemon=cibd for=10m on=probe after=1s
				crash-service resource=web after=5s
				write after=300s`)
			if err != nil {
				t.Fatal(err)
			}
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			runUntil := func(isDone func() bool) {
				for w.failure == nil && !w.finished && !isDone() {
					w.advance()
				}
			}
			runUntil(func() bool { return w.script.next == 2 })
			l := s[0].withArg("resource", "app")
			w.configure(l, "", w.pickResource(l).attribute("meta_attributes", "meta", "is-managed", fmt.Sprint(isManaged)))
			runUntil(func() bool { return w.script.next == 4 })
			outageAt := w.now
			trace.Reset()
			runUntil(func() bool { return strings.Contains(trace.String(), "agent: start of web begins") })
			if took := w.now - outageAt; w.failure != nil || took > 30*time.Second {
				t.Errorf("web starts %v after the outage began (failure: %v)", took.Round(time.Second), w.failure)
			}
		})
	}
}
