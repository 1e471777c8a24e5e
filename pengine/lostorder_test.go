// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// A scriptedDC is a simulated DC whose actions finish when the test says so. It records the operations that have
// finished, in the form "start vm n1".
type scriptedDC struct {
	*simulatedDC
	finished []string
}

// newScriptedDC starts all resources of a cluster, which is given in the notation of package terse.
func newScriptedDC(t *testing.T, cluster string) *scriptedDC {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate\nprimitive fence stonith:fence_dummy\n" + cluster)
	if err != nil {
		t.Fatal(err)
	}
	d := &scriptedDC{simulatedDC: &simulatedDC{t: t, root: root}}
	d.settle()
	d.finished = nil
	return d
}

// finishAllExcept completes running actions until only those with the given operation are left.
func (d *scriptedDC) finishAllExcept(operation string) {
	for {
		ids := slices.DeleteFunc(d.runningIDs(), func(id int) bool { return d.inFlight[id].Operation == operation })
		if len(ids) == 0 {
			return
		}
		if a := d.inFlight[ids[0]]; isStateChange(a) && a.Primitive.ID != "fence" {
			d.finished = append(d.finished, a.Operation+" "+a.Primitive.ID+" "+a.OnNode)
		} else if a.Kind == graph.CrmEvent {
			d.finished = append(d.finished, a.Operation+" "+a.OnNode)
		}
		d.completeAction(ids[0], false)
	}
}

// settle completes the running actions, and then runs enough transitions for the cluster to become idle.
func (d *scriptedDC) settle() {
	for range 5 {
		d.finishAllExcept("")
		d.replan()
	}
}

// requireOrder checks that two operations have finished, in the given order. Each argument is a prefix.
func (d *scriptedDC) requireOrder(t *testing.T, first, then string) {
	t.Helper()
	index := func(prefix string) int {
		return slices.IndexFunc(d.finished, func(s string) bool { return strings.HasPrefix(s, prefix) })
	}
	if i := index(first); i < 0 || i > index(then) {
		t.Errorf("want %q before %q, got %q; warnings: %q", first, then, d.finished, d.runScheduler().Warnings)
	}
}

// This test loses the node of a prerequisite while a dependent is migrating between two other nodes. The dependent
// must be restarted, whether or not the fencing finishes before the migration does.
func TestMigratingDependentRestartsAfterLossOfPrerequisite(t *testing.T) {
	for name, slow := range map[string]string{"slow fencing": "stonith", "slow migration": "migrate_to"} {
		t.Run(name, func(t *testing.T) {
			d := newScriptedDC(t, `node n1
node n2
node n3
primitive storage op.monitor=10s
primitive vm meta.allow-migrate=true op.monitor=10s
location storage-home storage n2 100
location vm-home vm n3 100
order storage-first storage vm
`)
			setTransient(simulate.NodeState(d.root, "n3", ""), "standby", "true")
			d.replan()
			d.finishAllExcept("migrate_to")
			if err := injectEvents(d.root, simulate.Injections{Fail: []string{"n2"}}); err != nil {
				t.Fatal(err)
			}
			d.failLostActions()
			d.replan()
			d.finishAllExcept(slow)
			d.replan()
			d.finishAllExcept("start")
			d.replan()
			d.finishAllExcept("start")
			if slices.Contains(d.finished, "migrate_from vm n1") {
				t.Errorf("vm arrived on n1 while storage was down: %q", d.finished)
			}
			d.settle()
			d.requireOrder(t, "start storage", "start vm")
		})
	}
}

// This test loses the node of a prerequisite, and lets the fencing finish while a later resource in the chain is
// still stopping. The next plan moves the dependent to another node. That move must not replace the dependent's
// restart by a live migration.
func TestMigrationDoesNotReplaceRestartAfterLossOfPrerequisite(t *testing.T) {
	d := newScriptedDC(t, `node n1
node n2
node n3
primitive storage op.monitor=10s
primitive vm meta.allow-migrate=true op.monitor=10s
primitive app op.monitor=10s
location storage-home storage n2 100
location vm-home vm n3 100
location app-home app n1 100
order storage-first storage vm
order vm-first vm app
`)
	if err := injectEvents(d.root, simulate.Injections{Fail: []string{"n2"}}); err != nil {
		t.Fatal(err)
	}
	d.replan()
	d.finishAllExcept("stop")
	setTransient(simulate.NodeState(d.root, "n3", ""), "standby", "true")
	d.replan()
	d.settle()
	d.requireOrder(t, "start storage", "start vm")
}

const interleavedPair = `node n1 transient.master-a=10 transient.master-b=10
node n2 transient.master-a=10 transient.master-b=10
clone lower meta.promotable=true meta.promoted-max=2 meta.interleave=true
  primitive a
clone upper meta.promotable=true meta.promoted-max=2 meta.interleave=true
  primitive b
order lower-first lower upper first-action=promote then-action=promote
`

func banPromotedLower(d *scriptedDC) {
	document.Add(document.At(d.root, "configuration", "constraints"), "rsc_location",
		"id", "ban", "rsc", "lower", "node", "n2", "role", "Promoted", "score", "-INFINITY")
}

// This test demotes one of two promoted instances of a prerequisite. The instance of the interleaved dependent on
// the same node must be demoted first.
func TestInterleavedDependentIsDemotedBeforeItsPartner(t *testing.T) {
	d := newScriptedDC(t, interleavedPair)
	banPromotedLower(d)
	d.settle()
	d.requireOrder(t, "demote b n2", "demote a n2")
}

// This test erases the history of a promoted prerequisite whose instance is then found unpromoted, and may not be
// promoted again. The instance of the interleaved dependent on the same node must be demoted, and the other one must not.
func TestInterleavedDependentIsDemotedAfterLossOfItsPartner(t *testing.T) {
	d := newScriptedDC(t, interleavedPair)
	banPromotedLower(d)
	history := document.ByID(simulate.NodeState(d.root, "n2", ""), "lrm_resource", "a")
	history.Parent().RemoveChild(history)
	d.settle()
	if !slices.Contains(d.finished, "demote b n2") || slices.Contains(d.finished, "demote b n1") {
		t.Errorf("want a demotion of b on n2 only, got %q", d.finished)
	}
}
