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

// wrapInBundle edits the CIB to replace the container "box-podman-0" and the primitive "db"
// with the equivalent bundle "box". The simulated agents need no change, because the resources
// that the bundle generates have the same names as the original two.
func wrapInBundle(root *etree.Element) {
	resources := document.Section(root, "resources")
	container, db := document.ByID(root, "primitive", "box-podman-0"), document.ByID(root, "primitive", "db")
	bundle := document.Add(resources, "bundle", "id", "box")
	document.Add(bundle, "podman", "image", "i")
	document.Add(bundle, "network", "control-port", "9999")
	bundle.AddChild(document.Child(container, "instance_attributes"))
	bundle.AddChild(db)
	resources.RemoveChild(container)
	constraints := document.Section(root, "constraints")
	for _, c := range constraints.ChildElements() {
		if document.ID(c) == "prefer-db" {
			constraints.RemoveChild(c)
		}
		for _, name := range []string{"rsc", "with-rsc", "first", "then"} {
			if id := document.Get(c, name); id == "db" || id == "box-podman-0" {
				document.Set(c, name, "box")
			}
		}
	}
}

// This test checks that the dependents of a bundle restart after the bundle's host is fenced. The resources "app"
// and "front" are ordered after "db", which runs in the bundle, so both must stop before "db" starts again. The
// stop of "front" is slow, which gives the DC time to compute a new transition before "app" has stopped.
func TestBundleDependentsRestartAfterHostIsFenced(t *testing.T) {
	const resources = `
resource name=box-podman-0 guest=box-0 prefer=node3
resource name=db prefer=box-0 start=10s
resource name=app after=db prefer=node2
resource name=front after=app prefer=node2 stop=`
	for _, c := range sample([]struct {
		name, rest string // rest ends the scenario text: the stop duration of "front", then the steps
		edit       func(*etree.Element)
	}{
		{"control: bundle, fast stop", "0s\npower-off node=node3", wrapInBundle},
		{"control: guest, power loss", "15s\npower-off node=node3", func(*etree.Element) {}},
		{"control: guest, manual fencing", "15s\nfence node=node3 via=node1", func(*etree.Element) {}},
		{"bundle, power loss", "15s\npower-off node=node3", wrapInBundle},
		{"bundle, manual fencing", "15s\nfence node=node3 via=node1", wrapInBundle},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
				trace, failure := playEdited(t, fmt.Sprint("cluster nodes=3 timing=", timing, resources, c.rest), c.edit)
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
				_, later, _ := strings.Cut(trace, "STEP ")
				var actions []string
				for line := range strings.Lines(later) {
					if strings.Contains(line, "agent: start") || strings.Contains(line, "agent: stop") {
						actions = append(actions, line)
					}
				}
				stop, start := strings.Index(later, "agent: stop of app"), strings.Index(later, "agent: start of db")
				if start < 0 || stop < 0 || stop > start {
					t.Errorf("timing %d: want a stop of app and then a start of db, got:\n%s", timing, strings.Join(actions, ""))
				}
			}
		})
	}
}

// wrapInTwoReplicas replaces the containers "box-podman-0" and "box-podman-1" and the clone of "db" with the equivalent
// bundle "box". The first replica runs on node3.
func wrapInTwoReplicas(root *etree.Element) {
	resources, constraints := document.Section(root, "resources"), document.Section(root, "constraints")
	clone, second := document.ByID(root, "primitive", "db").Parent(), document.ByID(root, "primitive", "box-podman-1")
	for _, c := range constraints.ChildElements() {
		for _, name := range []string{"rsc", "with-rsc", "first", "then"} {
			if document.Get(c, name) == document.ID(clone) {
				document.Set(c, name, "db")
			}
		}
	}
	wrapInBundle(root)
	// The simulated agent needs each container's own name as a parameter.
	params := document.Child(second, "instance_attributes")
	document.Set(params, "score", "10")
	rule := document.Add(params, "rule", "id", "second", "score", "INFINITY")
	document.Add(rule, "expression", "id", "second-host", "attribute", "#uname", "operation", "ne", "value", "node3")
	document.ByID(root, "bundle", "box").AddChild(params)
	document.Set(root.FindElement("//podman"), "replicas", "2")
	resources.RemoveChild(clone)
	resources.RemoveChild(second)
}

// addCloneOrders orders the clones of "db", "app", "middle" and "front" one after the other.
func addCloneOrders(root *etree.Element) {
	cloneOf := func(name string) string { return document.ID(document.ByID(root, "primitive", name).Parent()) }
	for _, o := range [][2]string{{"db", "app"}, {"app", "middle"}, {"middle", "front"}} {
		document.Add(document.Section(root, "constraints"), "rsc_order", "id", "order-"+o[1], "first", cloneOf(o[0]), "then", cloneOf(o[1]))
	}
}

// This test checks that a cleanup does not cancel the restart of an interleaved clone that depends on a bundle.
// The clones "app", "middle" and "front" are ordered in a chain after "db", and one instance of "db" crashes. The
// administrator cleans up the failure while "front" is still stopping, and later makes an unrelated change. On the
// affected host, "app" must stop before "db" starts again.
func TestBundleCleanupDoesNotCancelDependentRestart(t *testing.T) {
	const (
		containers = "resource name=box-podman-0 guest=box-0 prefer=node3\nresource name=box-podman-1 guest=box-1\n"
		dependents = `resource name=app kind=clone interleave=true
resource name=middle kind=clone interleave=true stop=10s
resource name=front kind=clone interleave=true stop=3s
`
		inClone  = "resource name=db kind=clone start=2s\n" + dependents + "crash-service resource=db\n"
		inBundle = containers + "resource name=db kind=clone max=2 start=2s\n" + dependents + "crash-service resource=db\n"
		cleanup  = "cleanup resource=db on=stop after=1s\n"
		write    = "write after=6s\n"
	)
	for _, c := range sample([]struct {
		name, text string
		edit       func(*etree.Element)
	}{
		{"control: clone", inClone + cleanup + write, func(*etree.Element) {}},
		{"control: bundle without a cleanup", inBundle + "write on=stop after=7s\n", wrapInTwoReplicas},
		{"bundle with a cleanup", inBundle + cleanup, wrapInTwoReplicas},
		{"bundle with a cleanup and a later change", inBundle + cleanup + write, wrapInTwoReplicas},
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
				trace, failure := playEdited(t, fmt.Sprint("cluster nodes=3 timing=", timing, "\n", c.text), func(root *etree.Element) {
					addCloneOrders(root)
					c.edit(root)
				})
				if failure != nil {
					t.Errorf("timing %d: %v", timing, failure)
				}
				_, later, _ := strings.Cut(trace, "STEP ")
				var actions []string
				for line := range strings.Lines(later) {
					if strings.Contains(line, "agent: start") || strings.Contains(line, "agent: stop") || strings.Contains(line, "STEP") {
						actions = append(actions, line)
					}
				}
				stop, start := strings.Index(later, "agent: stop of app"), strings.Index(later, "agent: start of db")
				if start < 0 || stop < 0 || stop > start {
					t.Errorf("timing %d: want a stop of app and then a start of db, got:\n%s", timing, strings.Join(actions, ""))
				}
			}
		})
	}
}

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
	s := parse(t, text)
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
	for _, c := range sample([]struct {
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
	}) {
		t.Run(c.name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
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
	for name, change := range sampleMap(map[string]string{"control: standby": standby, "standby and lower replicas": standby + lower}) {
		t.Run(name, func(t *testing.T) {
			for _, timing := range sampleTimings(3) {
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
	for name, change := range sampleMap(map[string]string{
		"control: ban the replica": `<constraints><rsc_location id="next" rsc="box" node="node2" score="-INFINITY"/></constraints>`,
		"lower replicas":           oneReplica,
	}) {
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
	for name, replicas := range sampleMap(map[string]int{"control: keep replicas": 2, "lower replicas": 1}) {
		t.Run(name, func(t *testing.T) {
			change := fmt.Sprintf(`<resources><bundle id="box"><podman image="i" replicas="%d"/>%s</bundle><primitive id="app">%s</primitive></resources>`,
				replicas, fmt.Sprintf(role, "box", "Stopped"), fmt.Sprintf(role, "app", "Started"))
			later := changeConfiguration(t, "cluster nodes=3\n"+slowReplicas+"resource name=app\nwrite after=20s\n", edit, change)
			wantBefore(t, later, "node2 result of box-podman-1 stop", "agent: start of app")
		})
	}
}

// A bundle allows one replica per host. One change lowers the number of replicas and bans the bundle from node3. The
// remaining replica moves to node2, where it must not start until the removed replica's container has stopped.
func TestHostNeverRunsMovedAndRemovedReplicaTogether(t *testing.T) {
	const ban = `<constraints><rsc_location id="best" rsc="box" node="node3" score="-INFINITY"/></constraints>`
	edit := func(root *etree.Element) {
		wrapInPlainBundle(root)
		withoutBeside(root, "box")
	}
	later := changeConfiguration(t, "cluster nodes=3\n"+slowReplicas+"resource name=app\nwrite after=20s\n", edit, oneReplica+ban)
	wantBefore(t, later, "node2 result of box-podman-1 stop", "node2 agent: start of box-podman-0")
}
