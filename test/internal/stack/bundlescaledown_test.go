// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// wrapInPlainBundle replaces "box-podman-0" and "box-podman-1" with the equivalent bundle "box", which has no primitive.
// The first replica runs on node3, and the second on node2.
func wrapInPlainBundle(root *etree.Element) {
	resources, constraints := document.Section(root, "resources"), document.Section(root, "constraints")
	first, second := document.ByID(root, "primitive", "box-podman-0"), document.ByID(root, "primitive", "box-podman-1")
	bundle := document.Add(resources, "bundle", "id", "box")
	document.Add(bundle, "podman", "image", "i", "replicas", "2")
	// The simulated agent needs each container's own name as a parameter.
	params := document.Child(second, "instance_attributes")
	document.Set(params, "score", "10")
	rule := document.Add(params, "rule", "id", "second", "score", "INFINITY")
	document.Add(rule, "expression", "id", "second-host", "attribute", "#uname", "operation", "ne", "value", "node3")
	bundle.AddChild(document.Child(first, "instance_attributes"))
	bundle.AddChild(params)
	resources.RemoveChild(first)
	resources.RemoveChild(second)
	placeAppBeside(constraints, "box")
}

// placeAppBeside colocates "app" with a clone or bundle, which prefers node3 and then node2.
func placeAppBeside(constraints *etree.Element, id string) {
	document.Add(constraints, "rsc_location", "id", "best", "rsc", id, "node", "node3", "score", "5000")
	document.Add(constraints, "rsc_location", "id", "next", "rsc", id, "node", "node2", "score", "50")
	document.Add(constraints, "rsc_colocation", "id", "beside", "rsc", "app", "with-rsc", id, "score", "INFINITY")
}

// changeConfiguration applies an edit to a scenario's initial CIB, and runs the scenario. Whenever one of its "write"
// steps begins, the next change is merged into the configuration. The result is the trace since the last change. The
// checkers do not know of the changes, so a failure after the last one only ends the run.
func changeConfiguration(t *testing.T, text string, edit func(*etree.Element), changes ...string) string {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	edit(w.nodes[0].disk.stored)
	w.begin()
	for _, change := range changes {
		for !bytes.Contains(trace.Bytes(), []byte("STEP write")) {
			if w.advance(); w.failure != nil || w.finished {
				t.Fatal("the run ended early: ", w.failure)
			}
		}
		trace.Reset()
		w.noCauseToStop = false
		w.configure(Line{}, "", change)
	}
	for w.failure == nil && !w.finished {
		w.advance()
	}
	return trace.String()
}

// This test lowers the number of replicas of a bundle without a primitive. The resource "app" runs beside the replica
// that goes away, and is ordered after the bundle. That order was added while both were running. It is still configured,
// so "app" must have stopped before the replica's container stops.
func TestRemovedReplicaWaitsForItsDependents(t *testing.T) {
	const (
		containers = "resource name=box-podman-0\nresource name=box-podman-1\n"
		app        = "resource name=app prefer=node2 stop=5s\nwrite\nwrite\n"
		order      = `<constraints><rsc_order id="order" first="%s" then="app"/></constraints>`
		lower      = `<resources><bundle id="box"><podman image="i" replicas="1"/></bundle></resources>`
	)
	for _, c := range []struct {
		name, text, first, change, surplus string
		edit                               func(*etree.Element)
	}{
		{
			"control: lower clone-max", "resource name=db kind=clone max=2\n" + app, "db-clone",
			`<resources><clone id="db-clone"><meta_attributes id="db-clone-meta">` +
				`<nvpair id="db-clone-clone-max" name="clone-max" value="1"/></meta_attributes></clone></resources>`,
			"db", func(root *etree.Element) { placeAppBeside(document.Section(root, "constraints"), "db-clone") },
		},
		{
			"control: ban the replica", containers + app, "box",
			`<constraints><rsc_location id="next" rsc="box" node="node2" score="-INFINITY"/></constraints>`,
			"box-podman-1", wrapInPlainBundle,
		},
		{
			"control: the order exists from the start", containers + app, "box", lower, "box-podman-1",
			func(root *etree.Element) {
				wrapInPlainBundle(root)
				document.Add(document.Section(root, "constraints"), "rsc_order", "id", "order", "first", "box", "then", "app")
			},
		},
		{"lower replicas", containers + app, "box", lower, "box-podman-1", wrapInPlainBundle},
	} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 3 {
				text := fmt.Sprint("cluster nodes=3 timing=", timing, "\n", c.text)
				later := changeConfiguration(t, text, c.edit, fmt.Sprintf(order, c.first), c.change)
				stopped, stop := strings.Index(later, "node2 result of app stop"), strings.Index(later, "node2 agent: stop of "+c.surplus)
				if stopped < 0 || stop < stopped {
					t.Errorf("timing %d: want app to have stopped before %s stops, got:\n%s", timing, c.surplus, stepsAndActions(later))
				}
			}
		})
	}
}

// This test lowers the number of replicas of a bundle that has a primitive, and takes the bundle's prerequisite off
// the removed replica's host in the same change. The order was added while both were running. The container may use
// the prerequisite, for example a file system, so it must have stopped first.
func TestPrerequisiteWaitsForRemovedReplica(t *testing.T) {
	const (
		text = `resource name=box-podman-0 guest=box-0 prefer=node3 stop=5s
resource name=box-podman-1 guest=box-1 stop=5s
resource name=db kind=clone max=2
resource name=fs kind=clone
write
write
`
		order   = `<constraints><rsc_order id="order" first="fs-clone" then="box"/></constraints>`
		lower   = `<resources><bundle id="box"><podman image="i" replicas="1"/></bundle></resources>`
		standby = `<nodes><node id="2" uname="node2"><instance_attributes id="n2">` +
			`<nvpair id="n2-standby" name="standby" value="on"/></instance_attributes></node></nodes>`
	)
	edit := func(root *etree.Element) {
		wrapInTwoReplicas(root)
		document.Add(document.Section(root, "constraints"), "rsc_location", "id", "never", "rsc", "box", "node", "node1", "score", "-INFINITY")
	}
	for name, change := range map[string]string{"control: standby": standby, "standby and lower replicas": standby + lower} {
		t.Run(name, func(t *testing.T) {
			for timing := range 3 {
				later := changeConfiguration(t, fmt.Sprint("cluster nodes=3 timing=", timing, "\n", text), edit, order, change)
				stopped, stop := strings.Index(later, "node2 result of box-podman-1 stop"), strings.Index(later, "node2 agent: stop of fs")
				if stopped < 0 || stop < stopped {
					t.Errorf("timing %d: want the container to have stopped before fs stops, got:\n%s", timing, stepsAndActions(later))
				}
			}
		})
	}
}

const (
	slowReplicas = "resource name=box-podman-0 stop=1s\nresource name=box-podman-1 stop=10s\n"
	oneReplica   = `<resources><bundle id="box"><podman image="i" replicas="1"/></bundle></resources>`
)

// wantBefore checks that the trace contains both events, and that they are in the given order.
func wantBefore(t *testing.T, trace, first, then string) {
	t.Helper()
	if i, j := strings.Index(trace, first), strings.Index(trace, then); i < 0 || j < i {
		t.Errorf("want %q before %q, got:\n%s", first, then, stepsAndActions(trace))
	}
}

// withoutBeside removes the colocation that placeAppBeside has added, and keeps everything off node1.
func withoutBeside(root *etree.Element, id string) *etree.Element {
	constraints := document.Section(root, "constraints")
	constraints.RemoveChild(document.ByID(root, "rsc_colocation", "beside"))
	for _, name := range []string{id, "app"} {
		document.Add(constraints, "rsc_location", "id", "off-"+name, "rsc", name, "node", "node1", "score", "-INFINITY")
	}
	return constraints
}

// The resource "app" must never run beside a replica of the bundle, and is stopped for lack of a node. The
// administrator frees node2 by lowering the number of replicas. "app" may start there only when the container has stopped.
func TestAntiColocatedResourceWaitsForRemovedReplica(t *testing.T) {
	edit := func(root *etree.Element) {
		wrapInPlainBundle(root)
		document.Add(withoutBeside(root, "box"), "rsc_colocation", "id", "apart", "rsc", "app", "with-rsc", "box", "score", "-INFINITY")
	}
	for name, change := range map[string]string{
		"control: ban the replica": `<constraints><rsc_location id="next" rsc="box" node="node2" score="-INFINITY"/></constraints>`,
		"lower replicas":           oneReplica,
	} {
		t.Run(name, func(t *testing.T) {
			later := changeConfiguration(t, "cluster nodes=3\n"+slowReplicas+"resource name=app\nwrite after=20s\n", edit, change)
			wantBefore(t, later, "node2 result of box-podman-1 stop", "node2 agent: start of app")
		})
	}
}

// A mandatory order says that "app" starts only after the bundle has stopped. One change stops the bundle and starts
// "app". If that change also lowers the number of replicas, "app" must still wait for every container.
func TestStartAfterBundleStopWaitsForRemovedReplica(t *testing.T) {
	const role = `<meta_attributes id="%s-meta"><nvpair id="%[1]s-role" name="target-role" value="%s"/></meta_attributes>`
	edit := func(root *etree.Element) {
		wrapInPlainBundle(root)
		document.Add(withoutBeside(root, "box"), "rsc_order", "id", "order",
			"first", "box", "first-action", "stop", "then", "app", "then-action", "start")
		document.Add(document.ByID(root, "meta_attributes", "app-meta"), "nvpair", "id", "app-role", "name", "target-role", "value", "Stopped")
	}
	for name, replicas := range map[string]int{"control: keep replicas": 2, "lower replicas": 1} {
		t.Run(name, func(t *testing.T) {
			change := fmt.Sprintf(`<resources><bundle id="box"><podman image="i" replicas="%d"/>%s</bundle><primitive id="app">%s</primitive></resources>`,
				replicas, fmt.Sprintf(role, "box", "Stopped"), fmt.Sprintf(role, "app", "Started"))
			later := changeConfiguration(t, "cluster nodes=3\n"+slowReplicas+"resource name=app\nwrite after=20s\n", edit, change)
			wantBefore(t, later, "node2 result of box-podman-1 stop", "agent: start of app")
		})
	}
}
