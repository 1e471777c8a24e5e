// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// An edit modifies a CIB in the way that an operator or a failure would.
type edit func(root *etree.Element)

func meta(rsc, name, value string) edit {
	return func(root *etree.Element) {
		setPair(document.ByID(root, "primitive", rsc), "meta_attributes", rsc+"-meta", name, value)
	}
}

func parameter(rsc, value string) edit {
	return func(root *etree.Element) {
		setPair(document.ByID(root, "primitive", rsc), "instance_attributes", rsc+"-params", "fake", value)
	}
}

func ban(rsc, node string) edit {
	return func(root *etree.Element) {
		document.Add(document.At(root, "configuration", "constraints"), "rsc_location", "id", "ban-"+rsc+node, "rsc", rsc, "node", node, "score", "-INFINITY")
	}
}

func promotionScore(node, value string) edit {
	return func(root *etree.Element) {
		setTransient(document.ChildWith(document.Child(root, "status"), "node_state", "uname", node), "master-a", value)
	}
}

func all(list ...edit) edit {
	return func(root *etree.Element) {
		for _, e := range list {
			e(root)
		}
	}
}

const (
	monitored  = `<operations><op id="%s-mon" name="monitor" interval="10s"/></operations>`
	promotable = `<clone id="c"><meta_attributes id="c-m"><nvpair id="c-p" name="promotable" value="true"/><nvpair id="c-n" name="notify" value="%t"/></meta_attributes>%s</clone>`
)

func dummy(id string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="pacemaker" type="Dummy">%s</primitive>`, id, fmt.Sprintf(monitored, id))
}

// TestReplanningDuringEachKindOfAction replans while an operation is running. Resource
// "b" is ordered after resource "a", and resource "x" is unrelated to both.
func TestReplanningDuringEachKindOfAction(t *testing.T) {
	const after = `<rsc_order id="o" first="a" then="b" kind="Mandatory"/>`
	const afterPromotion = `<rsc_order id="o" first="c" first-action="promote" then="b" then-action="start"/>`
	usual := dummy("a") + dummy("b") + dummy("x")
	for name, tc := range map[string]struct {
		resources, constraints string
		first                  edit   // applied to the stable cluster to trigger the operation
		running                string // the operation that is running during the replan
		event                  edit   // applied while the operation is running
		fires                  string // actions that the event must trigger immediately
		waits                  bool   // the operation's resource must be excluded from the new plan
	}{
		"a probe":                                {running: "a_monitor_0@node1"},
		"a start":                                {running: "a_start_0@node1"},
		"a start while another resource changes": {running: "a_start_0@node1", event: all(parameter("x", "1")), fires: "x_stop_0@node1"},
		"a start on a node that is now banned":   {running: "a_start_0@node1", event: ban("a", "node1"), waits: true},
		"a start with other parameters":          {running: "a_start_0@node1", event: parameter("a", "1"), waits: true},
		"a first monitor":                        {running: "a_monitor_10000@node1"},
		"a stop":                                 {first: meta("a", "target-role", "Stopped"), running: "a_stop_0@node1"},
		"a stop that is no longer needed": {
			first: meta("a", "target-role", "Stopped"), running: "a_stop_0@node1", event: meta("a", "target-role", "Started"), waits: true,
		},
		"a restart":      {first: parameter("a", "1"), running: "a_stop_0@node1"},
		"a move":         {first: ban("a", "node1"), running: "a_stop_0@node1"},
		"a migrate_to":   {first: all(meta("a", "allow-migrate", "true"), ban("a", "node1")), running: "a_migrate_to_0@node1"},
		"a migrate_from": {first: all(meta("a", "allow-migrate", "true"), ban("a", "node1")), running: "a_migrate_from_0@node2"},
		"a promotion": {
			resources:   fmt.Sprintf(promotable, false, dummy("a")) + dummy("b"),
			constraints: afterPromotion,
			first:       promotionScore("node1", "10"),
			running:     "a_promote_0@node1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if tc.resources == "" {
				tc.resources, tc.constraints = usual, after
			}
			d := &simulatedDC{t: t, root: smallCluster(t, tc.resources, tc.constraints)}
			d.runUntil(tc.running, tc.first)
			if tc.event != nil {
				tc.event(d.root)
			}
			d.replan()
			if got := strings.Join(d.fired, " "); got != tc.fires {
				t.Errorf("fires %q, want %q\n%s", got, tc.fires, strings.Join(d.trace(), "\n"))
			}
			if waits := slices.Contains(d.held, "a") || slices.Contains(d.held, "c"); waits != tc.waits {
				t.Errorf("held %v", d.held)
			}
			for len(d.inFlight) > 0 {
				d.completeAction(d.runningIDs()[0], false)
			}
			if d.again != tc.waits {
				t.Errorf("requests another plan = %v, want the opposite", d.again)
			}
		})
	}
}

func smallCluster(t *testing.T, resources, constraints string) *etree.Element {
	return parse(t, fmt.Sprintf(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="fencing-enabled" value="false"/></cluster_property_set></crm_config>`+
		`<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources>%s</resources><constraints>%s</constraints>`+
		`<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults></configuration>`+
		`<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>`+
		`<node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`, resources, constraints))
}

// runUntil executes transitions until the operation op (KEY@NODE) is the only running action. If the argument
// "first" is not nil, runUntil waits for the cluster to become stable and then applies that edit to trigger the
// operation.
func (d *simulatedDC) runUntil(op string, first edit) {
	for range 5 {
		d.replan()
		for len(d.inFlight) > 0 {
			next := slices.IndexFunc(d.runningIDs(), func(id int) bool { return d.inFlight[id].OperationKey+"@"+d.inFlight[id].OnNode != op || first != nil })
			if next < 0 {
				return
			}
			d.completeAction(d.runningIDs()[next], false)
		}
		if first != nil {
			first(d.root)
			first = nil
		}
	}
	d.t.Fatalf("%s never ran\n%s", op, strings.Join(d.trace(), "\n"))
}

// This test checks how a new plan handles an action that finishes while the scheduler is running. If the action
// succeeds, the result of the action is merged into the new plan. If the action fails, the new plan contains no
// actions for the failed resource, and another plan is requested immediately.
func TestActionFinishesWhileSchedulerIsRunning(t *testing.T) {
	for _, bad := range []bool{false, true} {
		d := &simulatedDC{t: t, root: smallCluster(t, dummy("a")+dummy("b")+dummy("x"), `<rsc_order id="o" first="a" then="b" kind="Mandatory"/>`)}
		d.runUntil("a_start_0@node1", nil)
		plan := d.runScheduler()
		d.completeAction(d.runningIDs()[0], bad)
		for len(d.inFlight) > 0 {
			d.completeAction(d.runningIDs()[0], false)
		}
		d.begin(plan)
		if starts := slices.Contains(d.fired, "b_start_0@node2"); d.again != bad || slices.Contains(d.held, "a") != bad || starts {
			t.Errorf("failed %v: again %v, held %v, fires %v", bad, d.again, d.held, d.fired)
		}
	}
}

// This test checks that a new DC makes dependent actions wait for an operation that the previous DC fired. The new
// DC has no record of the fired actions, and sees only their pending entries in the operation history.
func TestNewDCWaitsForPendingOperations(t *testing.T) {
	for name, tc := range map[string]struct {
		resources, constraints string
		first                  edit
		running                string
		event                  edit
		waitsFor               string // the action that the start of b must wait for
	}{
		"a start": {
			resources: dummy("a") + dummy("b"), constraints: `<rsc_order id="o" first="a" then="b" kind="Mandatory"/>`,
			running: "a_start_0@node1", waitsFor: "a_start_0",
		},
		"a stop that is no longer needed": {
			resources: dummy("a") + dummy("b"), constraints: `<rsc_order id="o" first="a" then="b" kind="Mandatory"/>`,
			first: meta("a", "target-role", "Stopped"), running: "a_stop_0@node1", event: meta("a", "target-role", "Started"), waitsFor: "a_start_0",
		},
		"a promotion": {
			resources:   fmt.Sprintf(promotable, false, dummy("a")) + dummy("b"),
			constraints: `<rsc_order id="o" first="c" first-action="promote" then="b" then-action="start"/>`,
			first:       promotionScore("node1", "10"), running: "a_promote_0@node1", waitsFor: "c_promoted_0",
		},
	} {
		d := &simulatedDC{t: t, root: smallCluster(t, tc.resources, tc.constraints)}
		d.runUntil(tc.running, tc.first)
		if tc.event != nil {
			tc.event(d.root)
		}
		found := false
		for _, s := range schedule(t, d.root).Graph.Synapses {
			if s.Actions[0].OperationKey == "b_start_0" {
				found = slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return in.OperationKey == tc.waitsFor })
			}
		}
		if !found {
			t.Errorf("%s: b does not wait for %s", name, tc.waitsFor)
		}
	}
}

// Ledger.Show must not modify the CIB, because the DC continues to use it.
func TestReplanningLeavesCIBUnchanged(t *testing.T) {
	for _, op := range []string{"a_monitor_0@node1", "a_start_0@node1", "a_monitor_10000@node1"} {
		d := &simulatedDC{t: t, root: smallCluster(t, dummy("a")+dummy("b"), "")}
		d.runUntil(op, nil)
		before := string(document.Format(d.root))
		shown := string(document.Format(d.ledger.Show(d.root)))
		if after := string(document.Format(d.root)); after != before {
			t.Errorf("%s: the document was changed", op)
		}
		if pending := strings.Contains(shown, `op-status="-1"`); pending != strings.Contains(op, "start") {
			t.Errorf("%s: shown as pending: %v", op, pending)
		}
	}
}

// This test checks that each pre-notification to a clone instance is followed by the matching post-notification. The
// post-notification is required even if replanning has dropped the announced action from the plan.
func TestPostNotificationsSurviveReplanning(t *testing.T) {
	for name, event := range map[string]edit{
		"nothing happens":                   func(*etree.Element) {},
		"the promotion is no longer wanted": promotionScore("node1", "-INFINITY"),
		"another resource changes":          parameter("b", "1"),
	} {
		d := &simulatedDC{t: t, root: smallCluster(t, fmt.Sprintf(promotable, true, dummy("a"))+dummy("b"), "")}
		d.runUntil("a_promote_0@node1", promotionScore("node1", "10"))
		before := len(d.trace())
		event(d.root)
		d.replan()
		for len(d.inFlight) > 0 {
			d.completeAction(d.runningIDs()[0], false)
		}
		after := strings.Join(d.trace()[before:], "\n")
		if strings.Count(after, "a_post_notify_promote_0") != 2 {
			t.Errorf("%s: want a post-promote notification for both instances:\n%s", name, after)
		}
	}
}

// This test checks that a monitor with a start delay is not scheduled again during the delay, even though its
// history entry stays pending. The transition does not wait for the monitor's first run, because the delay can be
// as long as a day.
func TestDelayedMonitorIsScheduledOnce(t *testing.T) {
	late := strings.Replace(dummy("a"), `interval="10s"`, `interval="10s" start-delay="1h"`, 1)
	d := &simulatedDC{t: t, root: smallCluster(t, late, "")}
	for range 4 {
		d.replan()
		for len(d.inFlight) > 0 {
			id := d.runningIDs()[0]
			if d.inFlight[id].StartsLater() {
				delete(d.inFlight, id) // the node will run the monitor later, and the DC does not wait for it
				continue
			}
			d.completeAction(id, false)
		}
	}
	if n := strings.Count(strings.Join(d.trace(), "\n"), "a_monitor_10000"); n != 1 {
		t.Errorf("the monitor was fired %d times\n%s", n, strings.Join(d.trace(), "\n"))
	}
	for after, want := range map[time.Duration]bool{time.Hour: true, time.Hour + 2*time.Minute: false} {
		res, err := sched.Schedule(sched.Input{CIB: d.root, Now: testTime.Add(after)})
		if err != nil {
			t.Fatal(err)
		}
		if isIdle(res.Graph) != want {
			t.Errorf("after %v without a result: rescheduled = %v, want the opposite", after, want)
		}
	}
}
