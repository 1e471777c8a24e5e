// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// settledWorld boots a cluster and lets it run for a minute. The function edit may change the initial CIB.
func settledWorld(t *testing.T, text string, edit func(root *etree.Element)) *world {
	t.Helper()
	s := parse(t, text+"\nwrite after=3h")
	w := newWorld(s, io.Discard)
	if edit != nil {
		edit(w.nodes[0].disk.stored)
	}
	w.begin()
	w.runFor(time.Minute)
	return w
}

// runUntil advances the simulation until the condition holds or the limit has passed, and reports whether it holds.
func (w *world) runUntil(limit time.Duration, holds func() bool) bool {
	for end := w.now + limit; w.now < end && !holds(); {
		w.advance()
	}
	return holds()
}

func (w *world) runFor(d time.Duration) { w.runUntil(d, func() bool { return false }) }

func (w *world) setTransient(node, name, value string) {
	server := w.machine(node).cib
	up := cib.AttrUpdate{Node: node, Name: name, Value: value}
	server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
}

// isActing reports whether an agent is running the given action on any cluster node.
func (w *world) isActing(resource, action string) bool {
	for _, m := range w.nodes {
		for _, r := range m.agents {
			if r.op.Resource == resource && r.op.Action == action {
				return true
			}
		}
	}
	return false
}

// dcShows reports whether the DC's copy of the CIB has an element that matches the path.
func (w *world) dcShows(path string) bool {
	return w.dc().controller.core.Document().FindElement(path) != nil
}

// mustHaveNothingToDo fails the test if the DC is idle although the scheduler would plan changes from the DC's CIB.
func mustHaveNothingToDo(t *testing.T, w *world) {
	t.Helper()
	dc := w.dc()
	plan, err := sched.Schedule(sched.Input{CIB: dc.controller.core.Document(), Now: dc.wall()})
	if err != nil {
		t.Fatal(err)
	}
	if dc.controller.core.Status().Idle && len(plan.Changes) > 0 {
		state, err := status.Unpack(dc.controller.core.Document(), status.Settings{Now: dc.wall()})
		if err != nil {
			t.Fatal(err)
		}
		t.Errorf("the DC is idle at %v with %d failed actions in the status, but a new plan would do this: %+v",
			w.now.Round(time.Second), len(state.Failed), plan.Changes)
	}
}

// This test checks that the DC plans again after it has deleted the transient attributes of a lost node. Node2 is in
// maintenance until its next reboot, and loses power. The maintenance ends when the DC deletes the node's attributes.
func TestExpiryOfLostNodesAttributesTriggersScheduling(t *testing.T) {
	for name, fencing := range sampleMap(map[string]string{"control with a fence device": "device", "watchdog": "watchdog"}) {
		t.Run(name, func(t *testing.T) {
			w := settledWorld(t, "cluster nodes=3 fencing="+fencing+`
resource name=web prefer=node2
power-off node=node2 for=2h after=90s`, nil)
			w.setTransient("node2", "maintenance", "true")
			w.runFor(10 * time.Minute)
			mustHaveNothingToDo(t, w)
		})
	}
}

// This test checks that the failure of a migration, which has no fail count, expires on time. A failed start is the control.
func TestFailureWithoutFailCountExpiresOnTime(t *testing.T) {
	for _, action := range sample([]string{"start", "migrate_to", "migrate_from"}) {
		t.Run(action, func(t *testing.T) {
			kind := "vm"
			if action == "start" {
				kind = "primitive"
			}
			w := settledWorld(t, fmt.Sprintf(`cluster nodes=3
resource name=vm kind=%s prefer=node2 on-fail=stop on-fail-of=%s failure-timeout=60s
fail-action resource=vm action=%[2]s after=70s
move resource=vm to=node3 after=1s`, kind, action), nil)
			w.runFor(6 * time.Minute)
			mustHaveNothingToDo(t, w)
		})
	}
}

// This test checks that a remote node is connected again after reconnect_interval if its connection has failed during a
// migration. The remote node hangs for a short time, just as the holder of its connection goes into standby.
func TestRemoteNodeIsReconnectedOnTimeAfterFailedMigration(t *testing.T) {
	const text = `cluster nodes=3 boot-time=5s cluster-recheck-interval=%s
remote reconnect=60s
resource name=web prefer=far
freeze node=far for=40s after=70s
standby node=host:far for=2h after=1ms`
	for _, c := range sample([]struct {
		name, recheck string
		wait          time.Duration
	}{
		{"control with frequent rechecks", "20s", 10 * time.Minute},
		{"default recheck interval", "15min", 10 * time.Minute},
		{"no periodic recheck", "0", time.Hour},
	}) {
		t.Run(c.name, func(t *testing.T) {
			w := settledWorld(t, fmt.Sprintf(text, c.recheck), func(root *etree.Element) {
				for _, node := range []string{"node1", "node2", "node3"} {
					document.Add(document.At(root, "configuration", "constraints"),
						"rsc_location", "id", "not-"+node, "rsc", "web", "node", node, "score", "-INFINITY")
				}
			})
			if !w.runUntil(2*time.Minute, func() bool { return w.dcShows("//lrm_rsc_op[@operation='migrate_from'][@rc-code='1']") }) {
				t.Fatal("the migration has not failed")
			}
			w.runFor(c.wait)
			mustHaveNothingToDo(t, w)
			if w.hostOf("web") == nil {
				t.Errorf("web is still stopped %v after the migration failed", c.wait)
			}
		})
	}
}

// This test checks that an instance is not promoted after the DC has seen that its promotion score is -INFINITY. The
// score is withdrawn while the former primary is being demoted, as replication agents do if a replica is outdated.
func TestInstanceIsNotPromotedAfterItsScoreWasWithdrawn(t *testing.T) {
	for _, c := range sample([]struct {
		name, options string
		lead          time.Duration // how long before the end of the demotion the score is withdrawn
	}{
		{"control with an early withdrawal", "", 4 * time.Second},
		{"just before the demotion ends", "", 20 * time.Millisecond},
		{"with transition-delay", "transition-delay=5s", 4 * time.Second},
	}) {
		t.Run(c.name, func(t *testing.T) {
			w := settledWorld(t, "cluster nodes=2 "+c.options+"\nresource name=db kind=promotable demote=5s promote=1s", nil)
			primary, replica := w.nodes[0], w.nodes[1]
			if replica.services["db"].promoted {
				primary, replica = replica, primary
			}
			w.setTransient(primary.name, "standby", "true")
			if !w.runUntil(time.Minute, func() bool { return w.isActing("db", "demote") }) {
				t.Fatal("db was not demoted")
			}
			var seenAt time.Duration
			const withdrawn = "//nvpair[@name='master-db'][@value='-INFINITY']"
			w.after(5*time.Second-c.lead, func() { w.setTransient(replica.name, "master-db", "-INFINITY") })
			isPromoting := w.runUntil(20*time.Second, func() bool {
				if seenAt == 0 && w.dcShows(withdrawn) && w.isActing("db", "demote") {
					seenAt = w.now
				}
				return w.isActing("db", "promote")
			})
			if seenAt == 0 {
				t.Fatal("the DC has not seen the score during the demotion")
			}
			if isPromoting && w.dcShows(withdrawn) {
				t.Errorf("db is promoted %v after the DC saw the score -INFINITY", (w.now - seenAt).Round(time.Millisecond))
			}
		})
	}
}

// This test checks that a resource does not start after the DC has seen its prerequisite fail, even if the failure
// arrives during a scheduler run. The plan of that run starts "disk" and then "app", which also needs "db".
func TestDependentDoesNotStartIfPrerequisiteFailsDuringSchedulerRun(t *testing.T) {
	for _, c := range sample([]struct {
		name, options, start string
		from                 int // the shortest time between the crash and the change, in milliseconds
	}{
		{"control with a failure before the scheduler run", "transition-delay=5s", "4s", 6000},
		{"default options", "", "10ms", 8200},
		{"with transition-delay", "transition-delay=5s", "4s", 3400},
	}) {
		t.Run(c.name, func(t *testing.T) {
			var problems []string
			for _, ms := range sampleRange(c.from, c.from+1400, 100) {
				w := settledWorld(t, fmt.Sprintf(`cluster nodes=3 compute-time=1s timing=%d %s
resource name=db prefer=node2
resource name=disk start=%s
resource name=app after=db`, ms, c.options, c.start), func(root *etree.Element) {
					document.Add(document.At(root, "configuration", "constraints"), "rsc_order", "id", "o", "first", "disk", "then", "app")
					document.Add(document.ByID(root, "meta_attributes", "disk-meta"),
						"nvpair", "id", "disk-target-role", "name", "target-role", "value", "Stopped")
				})
				// Crash db right after one of its monitors, so that the failure is reported ten seconds later.
				w.runUntil(time.Minute, func() bool { return w.isActing("db", "monitor") })
				w.runFor(500 * time.Millisecond)
				w.breakService(Line{Args: []Arg{{"resource", "db"}}})
				w.after(time.Duration(ms)*time.Millisecond, func() {
					w.configure(Line{}, "", w.cfg.resource("disk").attribute("meta_attributes", "meta", "target-role", "Started"))
				})
				if !w.runUntil(time.Minute, func() bool { return w.dcShows("//lrm_rsc_op[@id='db_last_failure_0']") }) {
					t.Fatal("the failure was not recorded")
				}
				if w.machine("node2").services["db"].active() || w.isActing("disk", "start") || w.hostOf("disk") != nil {
					continue // the transition had begun before the failure
				}
				seenAt := w.now
				w.runUntil(time.Minute, func() bool { return w.isActing("app", "start") })
				if w.isActing("app", "start") && w.hostOf("db") == nil {
					problems = append(problems, fmt.Sprintf("offset %dms: app starts without db, %v after the DC saw db fail",
						ms, (w.now-seenAt).Round(time.Millisecond)))
				}
			}
			if len(problems) > 0 {
				t.Error(strings.Join(problems, "\n"))
			}
		})
	}
}

// This test checks that no resource is stopped after the DC has seen maintenance-mode, even if that setting is the third
// of several changes in quick succession. The first change disables "web".
func TestMaintenanceModeHoldsAfterSeveralQuickChanges(t *testing.T) {
	for name, changes := range sampleMap(map[string]int{"control with no change in between": 0, "two changes in between": 2}) {
		t.Run(name, func(t *testing.T) {
			for _, timing := range sampleTimings(4) {
				w := settledWorld(t, fmt.Sprintf("cluster nodes=3 compute-time=2s timing=%d\nresource name=web stop=1s", timing), nil)
				plans := w.transitions
				w.configure(Line{}, "", w.cfg.resource("web").attribute("meta_attributes", "meta", "target-role", "Stopped"))
				for range changes {
					w.runFor(100 * time.Millisecond)
					w.configure(Line{}, "", "")
				}
				w.runFor(100 * time.Millisecond)
				w.configure(Line{}, `<cluster_property_set id="work"><nvpair id="work-mode" name="maintenance-mode" value="true"/>`+
					`</cluster_property_set>`, "")
				w.runUntil(time.Minute, func() bool { return w.dcShows("//nvpair[@id='work-mode']") })
				seenAt := w.now
				if w.transitions == plans && w.runUntil(time.Minute, func() bool { return w.isActing("web", "stop") }) {
					t.Errorf("timing %d: web is stopped %v after the DC saw maintenance-mode", timing, (w.now - seenAt).Round(time.Millisecond))
				}
			}
		})
	}
}

// A location constraint with rsc-pattern may build an attribute's name from a submatch, as in "ping-%1". The cluster
// must react to that attribute as quickly as if the rule named it in full. The resource web may run only where its
// connectivity attribute is positive. It is stopped for lack of that attribute, and must start once a node reports
// connectivity.
func TestAttributeNamedByPatternSubmatchTriggersScheduling(t *testing.T) {
	for name, tc := range sampleMap(map[string]struct{ attribute, recheck string }{
		"control":                  {"ping-web", "15min"},
		"submatch":                 {"ping-%1", "15min"},
		"submatch without recheck": {"ping-%1", "0"},
	}) {
		t.Run(name, func(t *testing.T) {
			s, err := Parse(`cluster nodes=3
				resource name=web prefer=node1
				disable resource=web for=30s
				write after=2h`)
			if err != nil {
				t.Fatal(err)
			}
			var trace strings.Builder
			w := newWorld(s, &trace)
			w.begin()
			runUntil := func(limit time.Duration, event string) (hasHappened bool) {
				trace.Reset()
				for end := w.now + limit; w.failure == nil && w.now < end && !hasHappened; {
					w.advance()
					hasHappened = strings.Contains(trace.String(), event)
					trace.Reset()
				}
				if w.failure != nil {
					t.Fatal(w.failure)
				}
				return hasHappened
			}
			const start = "agent: start of web begins"
			if !runUntil(time.Minute, "agent: stop of web begins") {
				t.Fatal("web was not stopped")
			}
			var options xmlText
			options.add(`<cluster_property_set id="timing">`)
			options.pair("timing", "cluster-recheck-interval", tc.recheck)
			options.add(`</cluster_property_set>`)
			w.configure(s[0], options.String(), fmt.Sprintf(`<constraints><rsc_location id="connected" rsc-pattern="^(web)$">
				<rule id="disconnected" score="-INFINITY" boolean-op="or">
					<expression id="unknown" attribute="%s" operation="not_defined"/>
					<expression id="zero" attribute="%[1]s" operation="lte" value="0"/>
				</rule></rsc_location></constraints>`, tc.attribute))
			if runUntil(time.Minute, start) {
				t.Fatal("web has started without connectivity")
			}
			server := w.machine("node1").cib
			up := cib.AttrUpdate{Node: "node1", Name: "ping-web", Value: "1000"}
			server.post(requestStream, func() { server.setAttr(up, func(cib.Result, error) {}) })
			if !runUntil(2*time.Minute, start) {
				t.Error("web is still stopped two minutes after node1 reported connectivity")
			}
		})
	}
}
