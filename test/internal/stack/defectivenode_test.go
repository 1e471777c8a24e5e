// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
)

// A defectRun is a scenario in which node1 has a permanent fault, and the other nodes are healthy.
type defectRun struct {
	text    string
	edits   []func(*etree.Element)
	defects []defect
	service string // the resource that has to end up healthy
}

// requireFailover runs the scenario for ten minutes. The service has to be healthy for the given share of the last five.
func (d defectRun) requireFailover(t *testing.T, percent int) {
	t.Helper()
	for timing := range 3 {
		s, err := Parse(fmt.Sprint("cluster nodes=3 timing=", timing, "\n", d.text))
		must(err)
		var trace strings.Builder
		w := newWorld(s, &trace)
		for _, edit := range d.edits {
			edit(w.nodes[0].disk.stored)
		}
		w.defects = d.defects
		w.begin()
		var samples, up, shown int
		for next := 5 * time.Minute; w.now < 10*time.Minute; w.advance() {
			if w.now < next {
				continue
			}
			next += time.Second
			samples++
			if slices.ContainsFunc(w.machines, func(m *machine) bool { return m.services[d.service].healthy() }) {
				up++
			}
			if showsFailure(w.dc()) {
				shown++
			}
		}
		if 100*up < percent*samples {
			t.Errorf("timing %d: %s was up for %d of the last %d s, and the status showed a failure for %d s; "+
				"%d actions failed in all, and %d of the starts were on node2 or node3", timing, d.service, up, samples, shown,
				strings.Count(trace.String(), "because of a defect"),
				strings.Count(trace.String(), "node2 agent: start")+strings.Count(trace.String(), "node3 agent: start"))
		}
	}
}

// showsFailure reports whether the DC's status has a failed action or a fail count.
func showsFailure(dc *machine) bool {
	root := dc.cib.core.Root()
	state, err := status.Unpack(root, status.Settings{Now: dc.wall()})
	must(err)
	for pair := range document.All(document.Section(root, "status"), "nvpair") {
		if strings.HasPrefix(document.Get(pair, "name"), "fail-count") && document.Get(pair, "value") != "" {
			return true
		}
	}
	return len(state.Failed) > 0
}

func withResourceDefault(name, value string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.ByID(root, "meta_attributes", "defaults"), "nvpair", "id", "default-"+name, "name", name, "value", value)
	}
}

func withLocation(rsc, role, node, score string) func(*etree.Element) {
	return func(root *etree.Element) {
		document.Add(document.Section(root, "constraints"), "rsc_location",
			"id", rsc+"-on-"+node, "rsc", rsc, "role", role, "node", node, "score", score)
	}
}

// This test checks that a bundle leaves a host on which its container starts but cannot be connected, as when the
// control port is blocked there. The bundle has a control port and no address range, and no failure expires.
func TestBundleLeavesHostOnWhichItCannotBeConnected(t *testing.T) {
	const rest = "\nresource name=db prefer=box-0"
	const container = "resource name=box-podman-0 guest=box-0 stop=3s"
	const others = "resource name=x copies=2 prefer=node2\nresource name=y copies=2 prefer=node3\n"
	bundle := []func(*etree.Element){wrapInBundle}
	banned := []func(*etree.Element){withLocation("db", "Started", "node1", "-INFINITY")}
	for name, d := range map[string]defectRun{
		"control: plain guest":     {container + " prefer=node1" + rest, banned, []defect{{"node1", "box-0", "start", 0}}, "db"},
		"control: container fails": {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-podman-0", "start", 0}}, "db"},
		"connection times out":     {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-0", "start", 0}}, "db"},
		"connection fails":         {container + " prefer=node1" + rest, bundle, []defect{{"node1", "box-0", "start", outcome.GenericError}}, "db"},
		"no location constraint":   {others + container + rest, bundle, []defect{{"node1", "box-0", "start", 0}}, "db"},
	} {
		t.Run(name, func(t *testing.T) { d.requireFailover(t, 100) })
	}
}

// This test checks that a failure does not expire before the service has moved off the broken node. The stops of
// the recovery take 40 s. In each case, the recovery starts or promotes something other than the resource that has
// failed. The controls have a failure timeout that outlasts the test.
func TestFailureOutlastsRecoveryThatStartsAnotherResource(t *testing.T) {
	const failed = outcome.GenericError
	promoted := withLocation("db-clone", "Promoted", "node1", "50")
	inGuest := []func(*etree.Element){
		withLocation("app", "Started", "node1", "-INFINITY"),
		withLocation("app", "Started", "node2", "-INFINITY"),
		withLocation("app", "Started", "node3", "-INFINITY"),
	}
	for name, d := range map[string]defectRun{
		"promotion": {
			"resource name=db kind=promotable notify=true stop=40s\nresource name=app after=db beside=yes",
			[]func(*etree.Element){promoted},
			[]defect{{"node1", "db", "promote", failed}},
			"app",
		},
		"monitor of a clone": {
			"resource name=db kind=clone stop=40s\nresource name=app after=db beside=yes prefer=node1 stop=40s",
			nil,
			[]defect{{"node1", "db", "monitor", failed}},
			"app",
		},
		"connection of a guest": {
			"resource name=vm guest=inner prefer=node1 stop=40s\nresource name=app",
			inGuest,
			[]defect{{"node1", "inner", "start", 0}},
			"app",
		},
	} {
		for prefix, timeout := range map[string]string{"control: ": "1h", "": "30s"} {
			run := d
			run.edits = append(slices.Clone(d.edits), withResourceDefault("migration-threshold", "1"), withResourceDefault("failure-timeout", timeout))
			percent := 100
			if prefix+name == "monitor of a clone" {
				percent = 20 // The service returns to its preferred node after each expiry, as configured.
			}
			t.Run(prefix+name, func(t *testing.T) { run.requireFailover(t, percent) })
		}
	}
}
