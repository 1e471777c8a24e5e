// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/transition/graph"
)

// This test checks that a dependent of a bundle stops and stays stopped if the bundle moves while its primitive is
// unmanaged. The resource "app" is ordered after the bundle. The test puts n1 in standby, which moves the bundle's
// container. The cluster does not start an unmanaged primitive, so the new container runs no service, and "app"
// must not start again.
func TestDependentStopsIfABundleMovesWithoutItsUnmanagedPrimitive(t *testing.T) {
	for isManaged, wantStart := range map[string]bool{"true": true, "false": false} {
		root := settledStack(t, dbBundle("", "meta.is-managed=true")+"primitive app\nlocation near app n2 10\norder o box app")
		setValue(root, "db-meta-is-managed", isManaged)
		if steps := runnableSteps(afterResults(t, root).Result.Graph); hasStep(steps, "stop app") {
			t.Errorf("with is-managed=%s, app stops although the container stays: %q", isManaged, steps)
		}
		setValue(root, "n1-attrs-standby", "on")
		steps := runnableSteps(afterResults(t, root).Result.Graph)
		if !hasStep(steps, "stop app") || hasStep(steps, "start app") != wantStart {
			t.Errorf("with is-managed=%s, want a stop of app and start=%t, got %q", isManaged, wantStart, steps)
		}
	}
}

// This test checks that a dependent of a bundle restarts together with the bundle's primitive, even if the
// container is unmanaged. The container is unmanaged because its host is in maintenance. The primitive db is still
// managed, because a different node hosts the connection to the container. The test changes a parameter of db. The
// dependent resource "app" must then stop before db stops, and start after db has started.
func TestDependentRestartsWithABundledResourceEvenIfContainerIsUnmanaged(t *testing.T) {
	root := settledStack(t, `primitive far ocf:pacemaker:remote
xml nodes <node id="far" uname="far" type="remote"><instance_attributes id="a"><nvpair id="m" name="maintenance" value="false"/></instance_attributes></node>
`+dbBundle("", "params.size=1")+"location there box far 500\nprimitive app\nlocation near app n2 INFINITY\norder o box app")
	setValue(root, "m", "true")
	setValue(root, "db-params-size", "2")
	g := afterResults(t, root).Result.Graph
	if !waitsFor(g, "db_stop_0", "app_stop_0") || !waitsFor(g, "app_start_0", "db_start_0") {
		t.Errorf("the graph does not make app stop before db and start after it: %q", runnableSteps(g))
	}
}

// waitsFor reports whether the action with the key "then" waits for the one with the key "first", directly or indirectly.
func waitsFor(g *graph.Graph, then, first string) bool {
	for _, s := range g.Synapses {
		if s.Actions[0].OperationKey == then && slices.ContainsFunc(s.Inputs, func(in graph.Input) bool {
			return in.OperationKey == first || waitsFor(g, in.OperationKey, first)
		}) {
			return true
		}
	}
	return false
}
