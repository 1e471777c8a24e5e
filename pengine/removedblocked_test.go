// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
)

// runUnchecked executes one transition without checking any invariant, and returns its steps.
func (p *orderedPair) runUnchecked() []string {
	p.t.Helper()
	w := newWalk(p.root, unpack(p.t, p.root), schedule(p.t, p.root))
	w.invariants = nil
	if err := w.run(); err != nil {
		p.t.Fatal(err)
	}
	return w.trace
}

// stepOf returns the position of an operation on a node among the steps, or -1 if it did not run.
func stepOf(steps []string, operation string) int {
	return slices.IndexFunc(steps, func(s string) bool { return strings.HasSuffix(s, " "+operation) })
}

// newUniqueTriple returns a cluster in which each node runs one instance of the globally unique clone "a".
func newUniqueTriple(t *testing.T, child string) *orderedPair {
	p := newOrderedPair(t, pairClone("a", child, "globally-unique", "true")+pairPrimitive("b"), "start", "start", "")
	p.runUnchecked()
	return p
}

func (p *orderedPair) setCloneMax(value string) {
	setPair(document.ByID(p.root, "clone", "a"), "meta_attributes", "a-meta", "clone-max", value)
}

// This test checks that the scheduler keeps the operation history of a removed clone instance
// while the instance is still running. The test removes one instance of a cloned group by
// lowering clone-max. The group's second member is unmanaged, so the first member cannot stop.
// In the control case, the second member is managed and nothing blocks the stop.
func TestRemovedInstanceKeepsItsHistoryUntilStopped(t *testing.T) {
	for name, managed := range map[string]string{"control": "true", "blocked": "false"} {
		t.Run(name, func(t *testing.T) {
			p := newUniqueTriple(t, pairGroup("ag", "a"))
			setPair(document.ByID(p.root, "primitive", "a2"), "meta_attributes", "a2-meta", "is-managed", managed)
			p.setCloneMax("2")
			steps := p.runUnchecked()
			if stepOf(steps, "a1:2_delete_0 node3") >= 0 && stepOf(steps, "a1:2_stop_0 node3") < 0 {
				t.Errorf("the history of a1:2 was deleted although it still runs:\n%s", strings.Join(steps, "\n"))
			}
		})
	}
}

// This test checks that the scheduler clears the fail count of a clone instance that is
// removed by lowering clone-max. The instance can then start without old failures if clone-max
// is raised again. The control case deletes the whole clone from the configuration.
func TestFailCountOfRemovedInstanceIsCleared(t *testing.T) {
	for _, name := range []string{"control", "removed"} {
		t.Run(name, func(t *testing.T) {
			p := newUniqueTriple(t, pairPrimitive("a1"))
			if err := injectEvents(p.root, simulate.Injections{Ops: []string{"a1:2_monitor_10000@node3=1"}}); err != nil {
				t.Fatal(err)
			}
			p.setCloneMax("2")
			if name == "control" {
				for _, at := range [][2]string{{"clone", "a"}, {"rsc_order", "order"}, {"rsc_location", "prefer-a"}} {
					e := document.ByID(p.root, at[0], at[1])
					e.Parent().RemoveChild(e)
				}
			}
			if steps := slices.Concat(p.runUnchecked(), p.runUnchecked()); stepOf(steps, "a1:2_clear_failcount_0 node3") < 0 {
				t.Errorf("the fail count of a1:2 remains:\n%s", strings.Join(steps, "\n"))
			}
		})
	}
}
