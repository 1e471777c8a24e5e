// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/replan"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks that replanning does not mistake a resource for a part of a bundle because of a similar ID. For
// example, the primitive "web-addr" is unrelated to the bundle "web".
//
// The resource "app" is ordered after "web-addr" (or after a different resource, depending on the test case). The
// test disables "web-addr", and enables it again while its stop is in progress. The new plan must not start "app"
// while that stop is still running.
func TestSimilarlyNamedResourceIsNotPartOfBundle(t *testing.T) {
	for name, c := range map[string]struct{ config, id, active string }{
		"control":   {"primitive addr", "addr", "addr"},
		"primitive": {"primitive web-addr", "web-addr", "web-addr"},
		"bundle":    {"bundle web-cache podman.image=i", "web-cache", "web-cache-podman-0"},
	} {
		t.Run(name, func(t *testing.T) {
			rep, err := simulate.Simulate(ownCIB(t, "option fencing-enabled=false\nnode n1\nbundle web podman.image=i\n"+
				"primitive app meta.target-role=Stopped\n"+c.config+" meta.target-role=Started\norder o "+c.id+" app"),
				simulate.Options{Now: time.Unix(1_800_000_000, 0), Simulate: true})
			if err != nil {
				t.Fatal(err)
			}
			root := rep.Output
			setRole := func(id, role string) {
				document.Set(document.ByID(root, "nvpair", id+"-meta-target-role"), "value", role)
			}
			setRole(c.id, "Stopped")
			setRole("app", "Started")
			g := graphOf(t, root)
			ledger, fired := replan.NewLedger(g), firstActions(t, g, nil)
			if !anyHas(namesOf(fired), "stop "+c.active) {
				t.Fatalf("the first transition fires %q", namesOf(fired))
			}
			for _, a := range fired {
				ledger.Fired(a.ID, graph.Key{ActionID: a.ID, TransitionID: 2, UUID: "11111111-2222-3333-4444-555555555555"}, root)
			}
			setRole(c.id, "Started")
			plan := ledger.Next(root, graphOf(t, ledger.Show(root)))
			if second := namesOf(firstActions(t, plan.Graph, plan.Running)); anyHas(second, "start app") {
				t.Errorf("the second transition fires %q while %s is stopping", second, c.id)
			}
		})
	}
}
