// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

func asymmetricalOrder(firstAction, thenAction string) string {
	return fmt.Sprintf(`<rsc_order id="order" first="a" first-action="%s" then="b" then-action="%s" symmetrical="false"/>`,
		firstAction, thenAction)
}

// isOperationOn reports whether an action is one of the given operations on a primitive of resource "a" or "b".
func isOperationOn(a *graph.Action, resource string, operations ...string) bool {
	return a.Kind == graph.RscOp && strings.HasPrefix(a.Primitive.ID, resource) && slices.Contains(operations, a.Operation)
}

// migrateAsEarlyAsPossible executes a transition in the order that is most likely to expose a premature migration
// of resource "b". It postpones the given operations of resource "a" until no other action can run. It fails the
// test if "b" begins to migrate before those operations have run.
func (p *orderedPair) migrateAsEarlyAsPossible(operations ...string) *walk {
	p.t.Helper()
	w := newWalk(p.root, unpack(p.t, p.root), schedule(p.t, p.root))
	isAwaited := func(s *graph.Synapse) bool { return isOperationOn(s.Actions[0], "a", operations...) }
	w.choose = func(int) int {
		ready := slices.DeleteFunc(slices.Clone(w.g.Synapses), func(s *graph.Synapse) bool {
			return w.done[-s.ID-1] || !w.ready(s) || w.blocked(s)
		})
		return max(0, slices.IndexFunc(ready, func(s *graph.Synapse) bool { return !isAwaited(s) }))
	}
	w.invariants = []invariant{{"order", func(w *walk, a *graph.Action, _ *status.Resource) string {
		if isOperationOn(a, "b", "migrate_to") && slices.ContainsFunc(slices.Collect(maps.Values(w.unfiredSynapses())), isAwaited) {
			return "b migrates too early"
		}
		return ""
	}}}
	if err := w.run(); err != nil {
		p.t.Fatal(err)
	}
	return w
}

// This test checks that a live migration obeys the ordering constraints on both the stop and the start of the
// migrating resource. A migration deactivates the resource on one node and activates it on another. The migration
// must therefore wait for every action that the stop or the start would wait for.
func TestMigrationObeysStartAndStopOrderings(t *testing.T) {
	for _, a := range resourceKinds("a") {
		ending := map[string]string{"start": "stop", "promote": "demote"}[a.action]
		for _, b := range resourceKinds("b") {
			if !strings.HasPrefix(b.name, "vm") {
				continue
			}
			for _, actions := range [][2]string{{a.action, "start"}, {a.action, "stop"}, {ending, "start"}, {ending, "stop"}} {
				first, then := actions[0], actions[1]
				awaited := []string{first}
				if strings.HasPrefix(a.name, "vm") && first == "stop" {
					if then == "stop" {
						continue // In this case, resource "a" depends on "b", and moves when "b" moves.
					}
					awaited = []string{"migrate_from"}
				}
				t.Run(fmt.Sprintf("%s %s/%s %s", first, a.name, then, b.name), func(t *testing.T) {
					p := newOrderedPair(t, a.xml+b.xml, a.action, b.action, "")
					p.settle()
					p.replaceOrder(asymmetricalOrder(first, then))
					p.standby()
					if w := p.migrateAsEarlyAsPossible(awaited...); !w.took("b.*migrate_to") {
						t.Errorf("b has not migrated:\n%s", strings.Join(w.trace, "\n"))
					}
				})
			}
		}
	}
}

// This test checks that an asymmetrical ordering blocks only its "then" action. One action of
// resource "b" (start, stop or demote) is ordered after the start of resource "a". The test
// disables "a", so that action of "b" is blocked.
//
// The test then tries three situations: "b" has to move, "b" has to restart, or nothing else
// changes. In the first two, the blocked action must not run, and "b" must not bypass the
// ordering by migrating. In the third, the scheduler must leave "b" alone.
func TestAsymmetricalOrderingBlocksOnlyTheDependentAction(t *testing.T) {
	for _, b := range resourceKinds("b") {
		for _, then := range []string{"start", "stop", "demote"} {
			if then == "demote" && b.action != "promote" {
				continue
			}
			settled := newOrderedPair(t, pairPrimitive("a")+b.xml+pairPrimitive("c"), "start", "start",
				strings.Replace(beforeFirst, `then="a"`, `then="b"`, 1))
			settled.settle()
			settled.replaceOrder(asymmetricalOrder("start", then))
			settled.disableFirst()
			for name, trigger := range map[string]func(*orderedPair){
				"nothing": func(*orderedPair) {},
				"standby": (*orderedPair).standby,
				"restart": func(p *orderedPair) { p.failOnFirstNode("c") },
			} {
				t.Run(then+" "+b.name+"/"+name, func(t *testing.T) {
					p := &orderedPair{t: t, root: document.Clone(settled.root)}
					trigger(p)
					forbidden := "b.*_(" + then + "|migrate_to)"
					if name == "nothing" {
						forbidden = "b.*_(start|stop|promote|demote|migrate_to)"
					}
					if w := p.migrateAsEarlyAsPossible(); w.took(forbidden + ".* node") {
						t.Errorf("an action matches %q:\n%s", forbidden, strings.Join(w.trace, "\n"))
					}
				})
			}
		}
	}
}

// This test checks that the scheduler does not promote a second clone instance while the first one cannot be
// demoted. Clone "b" is promoted on node1, and its demotion or stop is ordered after the start of resource "a".
// The test bans "b" from node1 and disables "a". No other instance of "b" may be promoted unless the instance on
// node1 is demoted.
func TestBlockedDemotionPreventsSecondPromotion(t *testing.T) {
	for kind, instance := range map[string]string{"primitive": pairPrimitive("b1"), "group": pairGroup("bg", "b")} {
		for _, option := range []string{"promotable", "notify", "ordered", "interleave"} {
			for _, blocked := range [][]string{{"demote"}, {"stop"}, {"demote", "stop"}} {
				t.Run(fmt.Sprint(kind, "/", option, "/", blocked), func(t *testing.T) {
					b := pairClone("b", instance, "promotable", "true", option, "true")
					p := newOrderedPair(t, pairPrimitive("a")+b, "start", "start", "")
					p.settle()
					for _, action := range blocked {
						p.replaceOrder(asymmetricalOrder("start", action))
						list := document.At(p.root, "configuration", "constraints")
						document.Set(document.ChildWith(list, "rsc_order", "id", "order"), "id", "before-"+action)
						document.Add(list, "rsc_order", "id", "order")
					}
					p.replaceOrder(`<rsc_location id="ban" rsc="b" node="node1" score="-INFINITY"/>`)
					p.disableFirst()
					if w := p.migrateAsEarlyAsPossible(); w.took("b1.*_promote_0 node") && !w.took("b1.*_demote_0 node1") {
						t.Errorf("two instances are promoted:\n%s", strings.Join(w.trace, "\n"))
					}
				})
			}
		}
	}
}

// This test checks that the scheduler does not promote a second clone instance after the demotion of the first one
// has failed. An instance whose demotion has failed counts as promoted until it has stopped. In this test, an
// ordering constraint prevents the failed instance from stopping.
func TestFailedDemotionPreventsSecondPromotion(t *testing.T) {
	for kind, instance := range map[string]string{"primitive": pairPrimitive("b1"), "group": pairGroup("bg", "b")} {
		t.Run(kind, func(t *testing.T) {
			p := newOrderedPair(t, pairPrimitive("a")+pairClone("b", instance, "promotable", "true"), "start", "start", "")
			p.settle()
			p.replaceOrder(asymmetricalOrder("start", "stop"))
			p.disableFirst()
			p.ban("b")
			if err := injectEvents(p.root, simulate.Injections{Ops: []string{"b1_demote_0@node1=1"}}); err != nil {
				t.Fatal(err)
			}
			if w := p.migrateAsEarlyAsPossible(); w.took("b1.*_promote_0 node") {
				t.Errorf("a second instance is promoted:\n%s", strings.Join(w.trace, "\n"))
			}
		})
	}
}

func TestClonedGroupRestartsInsteadOfMigrating(t *testing.T) {
	b := pairClone("b", pairGroup("bg", "b", "allow-migrate", "true"), "clone-max", "1")
	p := newOrderedPair(t, pairPrimitive("a")+b, "start", "start", "")
	p.settle()
	p.ban("b")
	w := p.transition()
	if w.took("migrate_to") || !w.took("b2.*_start_0 node") {
		t.Errorf("the group has not restarted:\n%s", strings.Join(w.trace, "\n"))
	}
	if !strings.Contains(strings.Join(w.c.Warnings, "\n"), "ignoring allow-migrate for b1") {
		t.Errorf("the warnings do not name the setting: %q", w.c.Warnings)
	}
}
