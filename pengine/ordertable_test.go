// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/simulate"
)

// A resourceKind holds a resource and the name of one of its actions. The tests use it as the "first" or the "then"
// side of an ordering constraint.
type resourceKind struct {
	name, xml, action string
	last              string // the ID of the last primitive
}

func resourceKinds(id string) []resourceKind {
	one, two := id+"1", id+"2"
	return []resourceKind{
		{"primitive", pairPrimitive(id), "start", id},
		{"vm", pairPrimitive(id, "allow-migrate", "true"), "start", id},
		{"group", pairGroup(id, id), "start", two},
		{"vm-group", pairGroup(id, id, "allow-migrate", "true"), "start", two},
		{"clone", pairClone(id, pairPrimitive(one)), "start", one},
		{"vm-clone", pairClone(id, pairPrimitive(one, "allow-migrate", "true"), "clone-max", "1"), "start", one},
		{"promoted", pairClone(id, pairPrimitive(one), "promotable", "true"), "promote", one},
		{"promoted-group", pairClone(id, pairGroup(id+"g", id), "promotable", "true"), "promote", two},
	}
}

func (p *orderedPair) standby() {
	setTransient(simulate.NodeState(p.root, "node1", ""), "standby", "true")
}

func (p *orderedPair) failOnFirstNode(id string) {
	if err := injectEvents(p.root, simulate.Injections{Ops: []string{id + "_monitor_10000@node1=1"}}); err != nil {
		p.t.Fatal(err)
	}
}

// migrateHalfway begins a live migration of resource "b", and interrupts the transition between
// migrate_to and migrate_from.
func (p *orderedPair) migrateHalfway() {
	p.ban("b")
	w := newWalk(p.root, unpack(p.t, p.root), schedule(p.t, p.root))
	w.choose = func(int) int {
		if w.took("migrate_to") {
			return -1
		}
		return 0
	}
	if err := w.run(); err != nil || !w.took("migrate_to") {
		p.t.Fatalf("no migration has begun: %v", err)
	}
	// The simulated clock does not advance, so later operations would get the same timestamp
	// as the migrate_to entry. Make all existing history entries one second older, so that
	// later operations count as newer.
	for op := range document.All(p.root, "lrm_rsc_op") {
		document.Set(op, "last-rc-change", fmt.Sprint(testTime.Unix()-1))
	}
}

// The "took" method reports whether any step of the simulated transition matches a regular expression.
func (w *walk) took(pattern string) bool {
	return slices.ContainsFunc(w.trace, regexp.MustCompile(pattern).MatchString)
}

// beforeFirst holds constraints that order resource "a" after a third resource, "c". Restarting "c"
// then restarts "a".
const beforeFirst = `<rsc_order id="c-first" first="c" then="a"/><rsc_location id="prefer-c" rsc="c" node="node1" score="50"/>`

// orderTriggers returns a map of named events. Each event exercises an ordering between resources of the given kinds.
// Examples are a failure and a move of the first resource.
func orderTriggers(a, b resourceKind) map[string]func(*orderedPair) {
	fail := func(p *orderedPair) { p.failOnFirstNode(a.last) }
	triggers := map[string]func(*orderedPair){
		"disable": (*orderedPair).disableFirst,
		"fail":    fail,
		"standby": (*orderedPair).standby,
		"move":    func(p *orderedPair) { p.ban("a") },
		"restart": func(p *orderedPair) { p.failOnFirstNode("c") },
	}
	if strings.HasPrefix(b.name, "vm") {
		triggers["disable-while-migrating"] = func(p *orderedPair) { p.migrateHalfway(); p.disableFirst() }
		triggers["fail-while-migrating"] = func(p *orderedPair) { p.migrateHalfway(); fail(p) }
	}
	return triggers
}

// TestOrderHoldsBetweenAllKindsOfResources combines each kind of prerequisite with each kind of
// dependent resource and each trigger.
func TestOrderHoldsBetweenAllKindsOfResources(t *testing.T) {
	for _, a := range resourceKinds("a") {
		for _, b := range resourceKinds("b") {
			settled := newOrderedPair(t, a.xml+b.xml+pairPrimitive("c"), a.action, b.action, beforeFirst)
			settled.settle()
			triggers := orderTriggers(a, b)
			for _, name := range slices.Sorted(maps.Keys(triggers)) {
				t.Run(fmt.Sprintf("%s/%s/%s", a.name, b.name, name), func(t *testing.T) {
					p := &orderedPair{t, document.Clone(settled.root), settled.needed, settled.dependent}
					triggers[name](p)
					p.settle()
				})
			}
		}
	}
}

// This test checks that resource "b" can migrate live although it is ordered after resource "a". Resource "a"
// stays available throughout the transition, so there is no need to stop and start "b".
func TestDependentMigratesIfPrerequisiteStaysAvailable(t *testing.T) {
	for _, a := range resourceKinds("a") {
		for _, b := range resourceKinds("b") {
			if a.name != "vm" && a.name != "clone" || !strings.HasPrefix(b.name, "vm") {
				continue
			}
			t.Run(a.name+"/"+b.name, func(t *testing.T) {
				p := newOrderedPair(t, a.xml+b.xml, a.action, b.action, "")
				p.settle()
				p.standby()
				if w := p.transition(); !w.took("b.*_migrate_from") || w.took("rsc_op b.*_start") {
					t.Errorf("b did not migrate:\n%s", strings.Join(w.trace, "\n"))
				}
			})
		}
	}
}
