// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// spots knows where a document has the transient attributes of each node. It follows
// the document from version to version, so that a look-up costs the same however many
// attributes there are. What it finds depends on the document alone: all replicas find
// the same.
type spots map[string]*nodeSpots // by the node's id

// nodeSpots are those of one node.
type nodeSpots struct {
	of     *etree.Element // transient_attributes
	sets   []*etree.Element
	byName map[string]spot
	// repeated: a name has several pairs. The first counts.
	repeated bool
}

// spot is a child of a set, both by their places.
type spot struct{ set, at int }

// node returns the attributes of a node, or nil where it has none.
func (s spots) node(root *etree.Element, id string) *nodeSpots {
	state := document.ChildWith(document.Section(root, "status"), "node_state", "id", id)
	of := document.Child(state, "transient_attributes")
	if of == nil {
		delete(s, id)
		return nil
	}
	n := s[id]
	if n == nil || !n.follow(of) {
		n = &nodeSpots{byName: map[string]spot{}}
		n.follow(of)
		s[id] = n
	}
	return n
}

func isSet(tag string) bool { return tag == "instance_attributes" || tag == "utilization" }

// follow goes on to the next version of the sets. It reports whether that was possible:
// whether all names are where they were, and others only came behind them.
func (n *nodeSpots) follow(of *etree.Element) bool {
	if n.of == of {
		return true
	}
	var sets []*etree.Element
	for set := range document.Children(of, "") {
		if isSet(set.Tag) {
			sets = append(sets, set)
		}
	}
	if len(sets) < len(n.sets) {
		return false
	}
	for i, set := range sets {
		var before []etree.Token
		if i < len(n.sets) {
			before = n.sets[i].Child
		}
		if len(set.Child) < len(before) {
			return false
		}
		for j, was := range before {
			if is := set.Child[j]; !document.Shared(is, was) && pairName(is) != pairName(was) {
				return false
			}
		}
		for j := len(before); j < len(set.Child); j++ {
			n.enter(pairName(set.Child[j]), spot{i, j})
		}
	}
	n.of, n.sets = of, sets
	return true
}

func (n *nodeSpots) enter(name string, at spot) {
	if name == "" {
		return
	}
	first, twice := n.byName[name]
	n.repeated = n.repeated || twice
	if !twice || at.set < first.set {
		n.byName[name] = at
	}
}

func pairName(t etree.Token) string {
	if e, ok := t.(*etree.Element); ok && e.Tag == "nvpair" {
		return document.Get(e, "name")
	}
	return ""
}

// pair returns the pair with a name and the set that it is in, or nil.
func (n *nodeSpots) pair(name string) (nv, set *etree.Element) {
	if n == nil {
		return nil, nil
	}
	at, ok := n.byName[name]
	if !ok {
		return nil, nil
	}
	set = n.sets[at.set]
	return set.Child[at.at].(*etree.Element), set //nolint:forcetypeassert // only elements have names
}

// pairs returns all pairs with a name.
func (n *nodeSpots) pairs(name string) []*etree.Element {
	first, _ := n.pair(name)
	switch {
	case first == nil:
		return nil
	case !n.repeated:
		return []*etree.Element{first}
	}
	var all []*etree.Element
	for _, set := range n.sets {
		for nv := range document.Children(set, "nvpair") {
			if document.Get(nv, "name") == name {
				all = append(all, nv)
			}
		}
	}
	return all
}

// home returns the set for a new pair: the one with the id, else the first of its kind
// that holds at all times, else nil.
func (n *nodeSpots) home(tag, id string) *etree.Element {
	if n == nil {
		return nil
	}
	for _, set := range n.sets {
		if set.Tag == tag && document.ID(set) != "" && (document.ID(set) == id || id == "" && Always(set)) {
			return set
		}
	}
	return nil
}
