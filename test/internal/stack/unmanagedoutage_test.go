// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
	"time"
)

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
		from: "kill", want: "agent: start of web begins", within: 30 * time.Second,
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
		from: "kill", want: "cause controller exited", within: time.Minute,
	}.run(t)
}

// This test checks that the watchdog resets an isolated node even if the node runs no resources and its CIB daemon is
// down. One resource in the cluster is unmanaged. The other nodes assume that the watchdog has fenced the isolated
// node. With an unmanaged resource in the cluster, that assumption is safe only if the node is really reset.
func TestWatchdogResetsIdleNodeWithoutCIBDaemon(t *testing.T) {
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
