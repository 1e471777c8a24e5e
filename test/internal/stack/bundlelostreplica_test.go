// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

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
	for _, c := range []struct {
		name, text string
		edit       func(*etree.Element)
	}{
		{"control: clone", inClone + cleanup + write, func(*etree.Element) {}},
		{"control: bundle without a cleanup", inBundle + "write on=stop after=7s\n", wrapInTwoReplicas},
		{"bundle with a cleanup", inBundle + cleanup, wrapInTwoReplicas},
		{"bundle with a cleanup and a later change", inBundle + cleanup + write, wrapInTwoReplicas},
	} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 3 {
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
