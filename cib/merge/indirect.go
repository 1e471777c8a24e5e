// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
)

// The checks in this file find the conflicts that a comparison of single elements misses.

// checkPlaces treats a resource's parent as part of the resource. Otherwise one side could add a member to a group
// that the other side has cloned, and the member would run on several nodes.
func (m *merger) checkPlaces(now, before, after *etree.Element) {
	was, is, here := resourcesOf(before), resourcesOf(after), resourcesOf(now)
	wasIn, isIn, hereIn := parentsOf(before), parentsOf(after), parentsOf(now)
	for id, old := range was {
		moves := wasIn[id] != isIn[id]
		switch {
		case !moves && document.Equal(old, is[id]):
		case here[id] == nil && is[id] != nil:
			m.conflicts = append(m.conflicts, newConflict(old, nil))
		case here[id] == nil:
		case hereIn[id] != wasIn[id] && (is[id] == nil || hereIn[id] != isIn[id]):
			m.conflicts = append(m.conflicts, movedTo(id, hereIn[id]))
		case moves && !slices.Equal(membersOf(here[id]), membersOf(old)) && !slices.Equal(membersOf(here[id]), membersOf(is[id])):
			m.conflicts = append(m.conflicts, Conflict{Object: id, Difference: "its members are now " + strings.Join(membersOf(here[id]), " ")})
		}
	}
	for id := range is {
		if was[id] == nil && here[id] != nil && hereIn[id] != isIn[id] {
			m.conflicts = append(m.conflicts, newConflict(nil, here[id]))
		}
	}
}

// checkTargets finds the resources that a new or changed constraint names, and that have since changed their parent or
// lost a member. The constraint would then cover other resources than its author saw.
func (m *merger) checkTargets(now, before, after *etree.Element) {
	was, here := resourcesOf(before), resourcesOf(now)
	wasIn, isIn, hereIn := parentsOf(before), parentsOf(after), parentsOf(now)
	isDisplaced := func(id string) bool { return here[id] != nil && hereIn[id] != wasIn[id] && hereIn[id] != isIn[id] }
	old := childrenOf(document.Child(before, "constraints"))
	for k, constraint := range childrenOf(document.Child(after, "constraints")).at {
		if document.Equal(constraint, old.at[k]) {
			continue
		}
		for _, r := range referencesIn(constraint) {
			for _, id := range append(membersOf(was[r.target]), r.target) {
				if was[id] != nil && isDisplaced(id) {
					m.conflicts = append(m.conflicts, movedTo(id, hereIn[id]))
				}
			}
		}
	}
}

func movedTo(id, parent string) Conflict {
	return Conflict{Object: id, Difference: "moved to " + cmp.Or(parent, "the top level")}
}

func membersOf(resource *etree.Element) (ids []string) {
	for member := range document.Children(resource, tagMember) {
		ids = append(ids, document.ID(member))
	}
	return ids
}

// checkNames finds the settings and nodes that both sides have changed, but in different elements. Each tool chooses
// its own IDs, an option can have several names, and the cluster adds a node under an ID of its own.
func (m *merger) checkNames(now, before, after *etree.Element) {
	if !hasSettings(now) && now.Tag != "nodes" {
		return
	}
	was, is, here := definitions(before), definitions(after), definitions(now)
	same := func(a, b []*etree.Element) bool {
		return slices.EqualFunc(a, b, document.SameAttrs)
	}
	for name, current := range here {
		if !same(was[name], is[name]) && !same(current, was[name]) && !same(current, is[name]) {
			var old *etree.Element
			if len(was[name]) > 0 {
				old = was[name][0]
			}
			other := slices.IndexFunc(current, func(e *etree.Element) bool { return old == nil || !document.SameAttrs(e, old) })
			m.conflicts = append(m.conflicts, newConflict(old, current[max(other, 0)]))
		}
	}
}

// definitions returns the entries of a nodes section or the nvpairs in an element's sets, by name.
func definitions(owner *etree.Element) map[string][]*etree.Element {
	out := map[string][]*etree.Element{}
	for e := range document.Children(owner, "") {
		if e.Tag == "node" {
			name := strings.ToLower(document.Get(e, "uname"))
			out[name] = append(out[name], e)
		}
		for nv := range document.Children(e, "nvpair") {
			name := document.Get(nv, "name")
			if o, ok := options.Lookup(options.OfCluster, name); ok {
				name = o.Name
			}
			out[e.Tag+" "+name] = append(out[e.Tag+" "+name], nv)
		}
	}
	return out
}

// referenceAttrs lists, for each tag, the attributes that refer to other elements.
var referenceAttrs = map[string][]string{
	"resource_ref": {"id"}, "obj_ref": {"id"}, "role": {"id"}, tagMember: {"id"}, "primitive": {"template"},
	"acl_permission": {"reference"}, "fencing-level": {"devices"},
	"rsc_location": {"rsc"}, "rsc_ticket": {"rsc"}, "rsc_colocation": {"rsc", "with-rsc"}, "rsc_order": {"first", "then"},
}

// A reference leads from an object to the element with the ID target.
type reference struct{ object, target string }

// idsOf returns the IDs that a flat configuration defines.
func idsOf(flat *etree.Element) map[string]bool {
	ids := map[string]bool{}
	for e := range document.All(flat, "") {
		if e.Tag != "node" && !slices.Contains(referenceAttrs[e.Tag], "id") {
			ids[document.ID(e)] = true
		}
	}
	return ids
}

func referencesIn(tree *etree.Element) (list []reference) {
	for e := range document.All(tree, "") {
		for _, attr := range append([]string{"id-ref"}, referenceAttrs[e.Tag]...) {
			for target := range strings.SplitSeq(document.Get(e, attr), ",") {
				if target = strings.TrimSpace(target); target != "" {
					list = append(list, reference{label(objectOf(e)), target})
				}
			}
		}
	}
	return list
}

func danglingReferences(flat *etree.Element) []reference {
	ids := idsOf(flat)
	return slices.DeleteFunc(referencesIn(flat), func(r reference) bool { return ids[r.target] })
}

// checkReferences finds the references that lead nowhere in the merged configuration, although they did not on either
// side. The argument old lists the dangling references of the other side, and own lists the targets of the change's.
func (m *merger) checkReferences(merged, before, after *etree.Element, old []reference, own []string) {
	had, has := idsOf(before), idsOf(after)
	for _, r := range danglingReferences(merged) {
		switch {
		case slices.Contains(old, r), slices.Contains(own, r.target):
		case had[r.target] && !has[r.target]:
			m.conflicts = append(m.conflicts, Conflict{Object: r.object, Difference: "now refers to " + r.target})
		default:
			m.conflicts = append(m.conflicts, Conflict{Object: r.target, Difference: deleted})
		}
	}
}
