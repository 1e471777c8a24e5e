// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

// An outageCase is a scenario, and a line that its trace must contain soon after a certain step.
type outageCase struct {
	scenario string        // the word TRIGGER stands for the trigger or the control
	trigger  string        // the text that exposes the fault
	control  string        // the text that replaces the trigger in the control run
	from     string        // the step at which the time begins to count
	want     string        // the text that the trace must contain
	within   time.Duration // the time allowed
}

func (c outageCase) run(t *testing.T) {
	for name, text := range map[string]string{"control": c.control, "trigger": c.trigger} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(strings.ReplaceAll(c.scenario, "TRIGGER", text))
			if err != nil {
				t.Fatal(err)
			}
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

// Node3 stops web but cannot record the stop, and the DC then changes. Node3 must not block the start of web.
func TestUnrecordedStopDoesNotBlockANewDC(t *testing.T) {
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

// Node2 stops web but cannot record the stop. It must withdraw even if its other resource is unmanaged.
func TestNodeWithAnUnmanagedResourceWithdrawsIfTheDCAwaitsItsStop(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node2 stop=5s
			resource name=app prefer=node2
			TRIGGER
			kill node=node2 daemon=cibd for=20m
			move resource=web to=node3 after=2s`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "agent: start of web begins", within: 30 * time.Second,
	}.run(t)
}

// limits.md tells the administrator to stop the stack of an idle node whose CIB daemon has failed.
func TestStackOfAnIdleNodeStopsWithoutCIBDaemon(t *testing.T) {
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

// limits.md gives the same advice for a failed executor. The idle node must then leave cleanly, so that it is not fenced.
func TestIdleNodeLeavesCleanlyWithoutExecutor(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3
			resource name=web prefer=node3
			resource name=app prefer=node1
			TRIGGER
			kill node=node2 daemon=lrmd for=6m
			shutdown node=node2 for=2m after=30s`,
		trigger: "unmanage resource=app", control: "write",
		from: "kill", want: "cause controller exited", within: time.Minute,
	}.run(t)
}

// While a resource is unmanaged, even an idle node must be reset when it is cut off, because the other nodes count it as fenced.
func TestIsolatedIdleNodeWithoutCIBDaemonIsReset(t *testing.T) {
	outageCase{
		scenario: `cluster nodes=3 fencing=watchdog
			resource name=app prefer=node1
			resource name=web prefer=node2
			ban resource=app node=node3
			TRIGGER
			unmanage resource=app after=2s
			partition node=node3 for=2m after=30s`,
		trigger: "kill node=node3 daemon=cibd for=6m", control: "write",
		from: "partition", want: "node3 goes down", within: 30 * time.Second,
	}.run(t)
}

// Without fencing, node3 stops web on its own. It must then leave, or the other nodes would never start web.
func TestNodeLeavesAfterStoppingItsResourcesOnItsOwn(t *testing.T) {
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
