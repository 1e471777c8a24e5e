// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// settledStack returns the CIB of a two-node Quorate cluster in which the resources have started.
func settledStack(t *testing.T, resources string) *etree.Element {
	t.Helper()
	root, err := terse.CIB(`option dc-version=2.1.5-quorate
defaults resource-stickiness=100
node n1 attr.standby=off transient.master-drbd=10 transient.master-db=10
node n2 transient.master-drbd=5 transient.master-db=5
primitive fence stonith:fence_ipmilan
` + resources)
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		_, root = runTransition(t, root)
	}
	return root
}

// afterResults simulates the transition that follows the given operation results.
func afterResults(t *testing.T, root *etree.Element, results ...string) *simulate.Report {
	t.Helper()
	rep, err := simulate.Simulate(root, simulate.Options{Now: testTime, Simulate: true, Inject: simulate.Injections{Ops: results}})
	if rep == nil || rep.Result == nil {
		t.Fatal(err)
	}
	return rep
}

// stackSteps returns the graph's resource actions, apart from monitors and notifications, in the
// form "stop vm on n1".
func stackSteps(g *graph.Graph) []string {
	var steps []string
	for _, s := range g.Synapses {
		if a := s.Actions[0]; a.Kind == graph.RscOp && !slices.Contains([]string{"monitor", "notify", "cancel"}, a.Operation) {
			steps = append(steps, a.Operation+" "+a.Primitive.ID+" on "+a.OnNode)
		}
	}
	return steps
}

const dualPrimary = `clone drbd-clone meta.promotable=true meta.promoted-max=2 meta.interleave=true meta.notify=true
  primitive drbd op.monitor=10s op.monitor=11s,role=Promoted
`

func TestDependentStopsWhenLocalPromotedInstanceRestarts(t *testing.T) {
	for name, dependent := range map[string]string{
		"primitive": "primitive top\nlocation l top n1 10\n",
		"clone":     "clone top meta.interleave=true\n  primitive fs\n",
	} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, dualPrimary+dependent+`clone lower meta.interleave=true
  primitive disk op.monitor=10s
order o1 lower drbd-clone
colocation c1 drbd-clone lower INFINITY
order o2 drbd-clone top first-action=promote then-action=start
colocation c2 top drbd-clone INFINITY with-rsc-role=Promoted`)
			steps := stackSteps(afterResults(t, root, "disk_monitor_10000@n1=1").Result.Graph)
			stops := slices.Contains(steps, "stop top on n1") || slices.Contains(steps, "stop fs on n1")
			if slices.Contains(steps, "demote drbd on n1") && !stops {
				t.Errorf("drbd is demoted under its dependent resource: %q", steps)
			}
		})
	}
}

func TestInstanceIsDemotedWhileLocalPrerequisiteRestarts(t *testing.T) {
	root := settledStack(t, dualPrimary+`clone dlm-clone meta.interleave=true
  primitive dlm op.monitor=10s
clone fs-clone meta.interleave=true
  primitive fs
order o1 dlm-clone drbd-clone first-action=start then-action=promote
colocation c1 drbd-clone dlm-clone INFINITY
order o2 drbd-clone fs-clone first-action=promote then-action=start
colocation c2 fs-clone drbd-clone INFINITY with-rsc-role=Promoted`)
	steps := stackSteps(afterResults(t, root, "dlm_monitor_10000@n1=1").Result.Graph)
	if !slices.Contains(steps, "demote drbd on n1") {
		t.Errorf("drbd stays promoted while dlm stops on its node: %q", steps)
	}
}

func TestClonesWithOrderedPromotionsCanFailOver(t *testing.T) {
	root := settledStack(t, `clone drbd-clone meta.promotable=true meta.interleave=true meta.migration-threshold=1
  primitive drbd op.monitor=10s op.monitor=11s,role=Promoted
clone db-clone meta.promotable=true meta.interleave=true
  primitive db op.monitor=10s op.monitor=11s,role=Promoted
order o drbd-clone db-clone first-action=promote then-action=promote
colocation c db-clone drbd-clone INFINITY rsc-role=Promoted with-rsc-role=Promoted`)
	rep := afterResults(t, root, "drbd_monitor_11000@n1=9")
	for range 3 {
		rep = afterResults(t, rep.Output)
	}
	if steps := stackSteps(rep.Result.Graph); len(steps) > 0 {
		t.Errorf("after three transitions, these actions are still planned (complete: %v): %q\nwarnings: %q, errors: %q",
			rep.Complete, steps, rep.Result.Warnings, rep.Result.Errors)
	}
}

// interruptAfter executes the next transition only up to the action with the given key.
func interruptAfter(t *testing.T, root *etree.Element, key string) *etree.Element {
	t.Helper()
	res := afterResults(t, document.Clone(root)).Result
	part, done := *res.Graph, map[int]bool{}
	part.Synapses = nil
	for range res.Graph.Synapses {
		for _, s := range res.Graph.Synapses {
			a := s.Actions[0]
			if done[a.ID] || slices.ContainsFunc(s.Inputs, func(in graph.Input) bool { return !done[in.ActionID] }) {
				continue
			}
			done[a.ID], part.Synapses = true, append(part.Synapses, s)
			if a.OperationKey == key {
				(&simulate.Run{CIB: root, Graph: &part, Cluster: res.Cluster, Now: testTime}).Execute()
				return root
			}
		}
	}
	t.Fatalf("the transition does not run %s: %q", key, stackSteps(res.Graph))
	return nil
}

func TestInterruptedMigrationOfGroupMemberResumes(t *testing.T) {
	root := settledStack(t, dualPrimary+`group g
  primitive vm meta.allow-migrate=true
  primitive mail
location l g n1 10
order o drbd-clone g first-action=promote then-action=start
colocation c g drbd-clone INFINITY with-rsc-role=Promoted`)
	document.Set(document.ByID(root, "nvpair", "n1-attrs-standby"), "value", "on")
	steps := stackSteps(afterResults(t, interruptAfter(t, root, "vm_migrate_to_0")).Result.Graph)
	if !slices.Contains(steps, "migrate_from vm on n2") || slices.Contains(steps, "stop vm on n2") {
		t.Errorf("the migration is replaced with a restart: %q", steps)
	}
}

// This test checks that completing the migration of vm1 does not restart vm2, which is ordered after vm1. Both
// resources are migrating when the transition is interrupted.
func TestInterruptedMigrationDoesNotRestartDependent(t *testing.T) {
	root := settledStack(t, `primitive vm1 meta.allow-migrate=true
primitive vm2 meta.allow-migrate=true
location l1 vm1 n1 10
location l2 vm2 n1 10
order o vm1 vm2`)
	document.Set(document.ByID(root, "nvpair", "n1-attrs-standby"), "value", "on")
	steps := stackSteps(afterResults(t, interruptAfter(t, root, "vm2_migrate_to_0")).Result.Graph)
	if slices.Contains(steps, "stop vm2 on n2") {
		t.Errorf("vm2 is restarted although both migrations have succeeded so far: %q", steps)
	}
}
