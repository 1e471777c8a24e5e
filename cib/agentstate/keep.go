// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agentstate

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Keep makes the state in the CIB next the same as in the CIB live, which it does not modify. A node that live lacks gets
// no state, except for the marks which say that a remote node may still run resources. The result names the attributes
// that had another value in next.
func Keep(next, live *etree.Element) (kept []string) {
	state, current := Of(next, live), maps.Collect(owners(live))
	for key, owner := range owners(next) {
		if current[key] == nil {
			stale := slices.DeleteFunc(state.pairs(owner), func(nv *etree.Element) bool { return isRemoteMark(document.Get(nv, "name")) })
			kept = append(kept, differing(owner, nil, stale)...)
			removePairs(stale)
		}
	}
	return append(kept, state.Keep(next, live)...)
}

// Keep is like the function [Keep] for the selected attributes, but skips the nodes and resources that live lacks.
func (s Selector) Keep(next, live *etree.Element) (kept []string) {
	current := maps.Collect(owners(live))
	if conf := document.Child(next, "configuration"); conf != nil && document.Child(conf, "rsc_defaults") == nil &&
		len(s.pairs(document.Section(live, "rsc_defaults"))) > 0 {
		document.Add(conf, "rsc_defaults")
	}
	for key, owner := range owners(next) {
		if current[key] == nil && document.ID(owner) != "" {
			continue
		}
		want, have := s.pairs(current[key]), s.pairs(owner)
		kept = append(kept, differing(owner, want, have)...)
		if slices.EqualFunc(want, have, document.Equal) {
			continue
		}
		removePairs(have)
		for _, nv := range want {
			insertPair(next, owner, nv)
		}
	}
	return kept
}

// Strip removes the selected attributes from an element and its descendants.
func (s Selector) Strip(tree *etree.Element) {
	for _, owner := range slices.Collect(document.All(tree, "")) {
		removePairs(s.pairs(owner))
	}
}

// Selects reports whether an element is one of the selected attributes.
func (s Selector) Selects(nv *etree.Element) bool {
	set := nv.Parent()
	return nv.Tag == "nvpair" && set != nil && set.Parent() != nil && isPlain(set) && s(set.Parent(), document.Get(nv, "name"))
}

// owners iterates over the elements that can have selected attributes, with keys that match across documents. Nodes
// are matched by name, because their IDs can change.
func owners(root *etree.Element) iter.Seq2[string, *etree.Element] {
	return func(yield func(string, *etree.Element) bool) {
		for _, e := range slices.Collect(document.All(document.Child(root, "configuration"), "")) {
			switch e.Tag {
			case "crm_config", "rsc_defaults", "node", "primitive", "group", "clone", "master", "bundle":
				key := e.Tag + " " + cmp.Or(strings.ToLower(document.Get(e, "uname")), document.ID(e))
				if !yield(key, e) {
					return
				}
			}
		}
	}
}

// isPlain reports whether a set can hold selected attributes. A set with a rule is always configuration, and the
// parameters of a resource are never selected.
func isPlain(set *etree.Element) bool {
	return document.Child(set, "rule") == nil &&
		(set.Tag == "meta_attributes" || set.Tag == "cluster_property_set" || set.Parent().Tag == "node")
}

func (s Selector) pairs(owner *etree.Element) (list []*etree.Element) {
	for set := range document.Children(owner, "") {
		for nv := range document.Children(set, "nvpair") {
			if s.Selects(nv) {
				list = append(list, nv)
			}
		}
	}
	return list
}

// differing names the attributes of an owner that have other values in a than in b.
func differing(owner *etree.Element, a, b []*etree.Element) (names []string) {
	values := map[string][2]string{}
	for side, list := range [][]*etree.Element{a, b} {
		for _, nv := range list {
			v := values[document.Get(nv, "name")]
			v[side] = "=" + document.Get(nv, "value")
			values[document.Get(nv, "name")] = v
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name][0] != values[name][1] && !strings.HasPrefix(name, recordPrefix) {
			names = append(names, strings.TrimSuffix(name+" of "+cmp.Or(document.Get(owner, "uname"), document.ID(owner)), " of "))
		}
	}
	return names
}

// removePairs removes nvpairs, and the sets that contain nothing else.
func removePairs(list []*etree.Element) {
	for _, nv := range list {
		set := nv.Parent()
		set.RemoveChild(nv)
		if len(set.Child) == 0 {
			set.Parent().RemoveChild(set)
		}
	}
}

// insertPair copies an nvpair from another document to its owner in root. It keeps the pair's ID, set and position if
// it can, so that an otherwise unchanged owner stays equal to its original.
func insertPair(root, owner, nv *etree.Element) {
	from := nv.Parent()
	set := document.ChildWith(owner, from.Tag, "id", document.ID(from))
	if set == nil || !isPlain(set) {
		set = &etree.Element{Tag: from.Tag, Attr: slices.Clone(from.Attr)}
		document.Set(set, "id", freeID(root, document.ID(from)))
		owner.InsertChildAt(min(from.Index(), len(owner.Child)), set)
	}
	pair := document.Clone(nv)
	document.Set(pair, "id", freeID(root, document.ID(nv)))
	set.InsertChildAt(min(nv.Index(), len(set.Child)), pair)
}

func freeID(root *etree.Element, usual string) string {
	id := usual
	for n := 2; document.ByID(document.Child(root, "configuration"), "", id) != nil; n++ {
		id = usual + "-" + strconv.Itoa(n)
	}
	return id
}
