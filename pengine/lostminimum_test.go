// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
)

const migratingDependent = `node n1
node n2
node n3
node n4
primitive vm meta.allow-migrate=true op.monitor=10s
primitive app op.monitor=10s
location vm-home vm n3 100
location vm-spare vm n4 50
location app-home app n1 100
order vm-first vm app
`

// ordersWithMinimum holds two orders that need a minimum number of prerequisites. The loss of n2 leaves too few of them.
var ordersWithMinimum = map[string]string{
	"clone-min": `clone storage-clone meta.clone-min=2 meta.clone-max=2
  primitive storage op.monitor=10s
location storage-n1 storage-clone n1 100
location storage-n2 storage-clone n2 100
order storage-first storage-clone vm
`,
	"require-all=false": `primitive storage-a op.monitor=10s
primitive storage-b op.monitor=10s
location a-home storage-a n2 100
location b-home storage-b n2 100
xml constraints <rsc_order id="storage-first">` +
		`<resource_set id="any" sequential="false" require-all="false">` +
		`<resource_ref id="storage-a"/><resource_ref id="storage-b"/></resource_set>` +
		`<resource_set id="then"><resource_ref id="vm"/></resource_set></rsc_order>
`,
}

// This test loses so many prerequisites that an order with clone-min or require-all=false is no longer satisfied. The
// dependent must be restarted, even if it is migrating or is about to migrate.
func TestMigrationDoesNotReplaceRestartBelowMinimum(t *testing.T) {
	loseNode := func(t *testing.T, d *scriptedDC) {
		if err := injectEvents(d.root, simulate.Injections{Fail: []string{"n2"}}); err != nil {
			t.Fatal(err)
		}
		d.failLostActions()
		d.replan()
	}
	evacuate := func(d *scriptedDC) {
		setTransient(simulate.NodeState(d.root, "n3", ""), "standby", "true")
		d.replan()
	}
	histories := map[string]func(*testing.T, *scriptedDC){
		"control without a migration": loseNode,
		"loss during the migration": func(t *testing.T, d *scriptedDC) {
			evacuate(d)
			d.finishAllExcept("migrate_to")
			loseNode(t, d)
			d.finishAllExcept("migrate_to")
			d.replan()
		},
		"move after the fencing": func(t *testing.T, d *scriptedDC) {
			loseNode(t, d)
			d.finishAllExcept("stop")
			evacuate(d)
		},
	}
	for kind, order := range ordersWithMinimum {
		for name, history := range histories {
			t.Run(kind+"/"+name, func(t *testing.T) {
				d := newScriptedDC(t, migratingDependent+order)
				history(t, d)
				d.settle()
				d.requireOrder(t, "stop vm n3", "start storage")
				d.requireOrder(t, "start storage", "start vm")
			})
		}
	}
}

// This test erases the history of the clone instance on a dependent's node, where a probe then finds the instance
// stopped. The dependent is colocated with the clone, so it must stop before that instance starts again, even if it
// has to move.
func TestMigrationDoesNotReplaceRestartAfterLossOfLocalInstance(t *testing.T) {
	for name, moves := range map[string]bool{"control without a move": false, "move": true} {
		t.Run(name, func(t *testing.T) {
			d := newScriptedDC(t, `node n1
node n2
clone storage-clone meta.interleave=true
  primitive storage op.monitor=10s
primitive vm meta.allow-migrate=true op.monitor=10s
location vm-home vm n1 100
order storage-first storage-clone vm
colocation with-storage vm storage-clone INFINITY
`)
			history := document.ByID(simulate.NodeState(d.root, "n1", ""), "lrm_resource", "storage")
			history.Parent().RemoveChild(history)
			if moves {
				document.Add(document.At(d.root, "configuration", "constraints"), "rsc_location",
					"id", "ban", "rsc", "vm", "node", "n1", "score", "-INFINITY")
			}
			d.settle()
			d.requireOrder(t, "stop vm n1", "start storage n1")
			d.requireOrder(t, "start storage n1", "start vm")
		})
	}
}
