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

// playEdited applies an edit to a scenario's initial CIB, and then runs the scenario. It returns the trace and the
// failure, if any.
func playEdited(t *testing.T, text string, edit func(*etree.Element)) (string, *Failure) {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	w := newWorld(s, &trace)
	edit(w.nodes[0].disk.stored)
	w.begin()
	for events := 0; w.failure == nil && !w.finished; events++ {
		if w.advance(); events > maxEvents {
			t.Fatal("the cluster spins")
		}
	}
	return trace.String(), w.failure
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
	for _, c := range []struct {
		name, rest string // rest ends the scenario text: the stop duration of "front", then the steps
		edit       func(*etree.Element)
	}{
		{"control: bundle, fast stop", "0s\npower-off node=node3", wrapInBundle},
		{"control: guest, power loss", "15s\npower-off node=node3", func(*etree.Element) {}},
		{"control: guest, manual fencing", "15s\nfence node=node3 via=node1", func(*etree.Element) {}},
		{"bundle, power loss", "15s\npower-off node=node3", wrapInBundle},
		{"bundle, manual fencing", "15s\nfence node=node3 via=node1", wrapInBundle},
	} {
		t.Run(c.name, func(t *testing.T) {
			for timing := range 3 {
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
