// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package pengine_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// resourceEdits returns changes that an administrator can make to the definition of a running resource. The map
// key is the name of the change.
//
// Renaming a primitive is deliberately omitted. After a rename, the scheduler stops the resource under its old ID
// and ignores the ordering constraints; see docs/operations/limits.md.
func resourceEdits(kind resourceKind, id string) map[string]func(e *etree.Element) {
	last := func(e *etree.Element) *etree.Element {
		if e.Tag == "primitive" {
			return e
		}
		return document.ByID(e, "primitive", kind.last)
	}
	edits := map[string]func(*etree.Element){
		"parameter": func(e *etree.Element) { setPair(last(e), "instance_attributes", id+"-params", "state", "new") },
		"agent":     func(e *etree.Element) { document.Set(last(e), "type", "Other") },
	}
	var settings []string
	if strings.Contains(kind.xml, "<clone") {
		settings = []string{"clone-max=0", "notify=true", "ordered=true", "interleave=true"}
	}
	if kind.action == "promote" {
		settings = append(settings, "promotable=false", "promoted-max=0", "target-role=Unpromoted")
	}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		edits[s] = func(e *etree.Element) { setPair(e, "meta_attributes", id+"-meta", name, value) }
	}
	return edits
}

// This test checks that an ordering constraint holds when the administrator changes the definition of one of its
// two resources while both are running.
func TestOrderingHoldsWhenResourceDefinitionChanges(t *testing.T) {
	interleaved := resourceKind{"interleaved", pairClone("b", pairPrimitive("b1"), "interleave", "true"), "start", "b1"}
	for _, a := range resourceKinds("a") {
		for _, b := range append(resourceKinds("b"), interleaved) {
			if strings.HasPrefix(a.name, "vm") || strings.HasPrefix(b.name, "vm") {
				continue
			}
			settled := newOrderedPair(t, a.xml+b.xml, a.action, b.action, "")
			settled.settle()
			for id, kind := range map[string]resourceKind{"a": a, "b": b} {
				edits := resourceEdits(kind, id)
				for _, name := range slices.Sorted(maps.Keys(edits)) {
					t.Run(fmt.Sprintf("%s/%s/%s:%s", a.name, b.name, id, name), func(t *testing.T) {
						p := &orderedPair{t, document.Clone(settled.root), settled.needed, settled.dependent}
						edits[name](document.ChildWith(document.At(p.root, "configuration", "resources"), "", "id", id))
						if id == "b" {
							p.disableFirst()
						}
						p.settle()
					})
				}
			}
		}
	}
}

// This test checks that ordering constraints still apply to the instances that are removed
// from a globally unique clone. Clone "b" is ordered after resource "a". The test lowers the
// clone-max of "b" and disables "a" at the same time. The removed instances must stop before
// "a" stops, and their operation histories must be deleted afterward.
func TestOrderingStillAppliesToRemovedInstanceOfUniqueClone(t *testing.T) {
	for name, child := range map[string]string{"primitive": pairPrimitive("b1"), "group": pairGroup("bg", "b")} {
		for _, cloneMax := range []string{"0", "1", "2"} {
			t.Run(name+"/"+cloneMax, func(t *testing.T) {
				p := newOrderedPair(t, pairPrimitive("a")+pairClone("b", child, "globally-unique", "true"), "start", "start", "")
				p.settle()
				setPair(document.ByID(p.root, "clone", "b"), "meta_attributes", "b-meta", "clone-max", cloneMax)
				p.disableFirst()
				p.settle()
				if document.ByID(p.root, "lrm_resource", "b1:2") != nil {
					t.Error("the history of the removed instance b1:2 remains")
				}
			})
		}
	}
}
