// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// attrIndex locates the transient attributes of each node in a document. It is updated incrementally for
// each new version, so a lookup takes constant time. Its results depend only on the document, so they are
// the same on all replicas.
type attrIndex map[string]*nodeIndex // keyed by node ID

// nodeIndex locates the transient attributes of one node.
type nodeIndex struct {
	element *etree.Element // the node's transient_attributes element
	sets    []*etree.Element
	byName  map[string]location
	ids     map[string]bool // the IDs of the nvpairs
	// The repeated flag is set if several nvpairs have the same name. In that case, byName points to the
	// first of them.
	repeated bool
}

// A location is the position of an nvpair: the index of its set, and its index within that
// set.
type location struct{ set, at int }

// node returns the index of a node's attributes, or nil if the node has none.
func (s attrIndex) node(root *etree.Element, id string) *nodeIndex {
	state := document.ChildWith(document.Section(root, "status"), "node_state", "id", id)
	of := document.Child(state, "transient_attributes")
	if of == nil {
		delete(s, id)
		return nil
	}
	n := s[id]
	if n == nil || !n.update(of) {
		n = &nodeIndex{byName: map[string]location{}, ids: map[string]bool{}}
		n.update(of)
		s[id] = n
	}
	return n
}

func isSet(tag string) bool { return tag == "instance_attributes" || tag == "utilization" }

// The update method adjusts the index to a new version of the transient_attributes element. This works only if the
// existing attributes kept their positions and any new ones were appended. Otherwise the method returns false, and
// the caller must rebuild the index.
func (n *nodeIndex) update(of *etree.Element) bool {
	if n.element == of {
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
			if is := set.Child[j]; !document.Shared(is, was) && identify(is) != identify(was) {
				return false
			}
		}
		for j := len(before); j < len(set.Child); j++ {
			n.add(identify(set.Child[j]), location{i, j})
		}
	}
	n.element, n.sets = of, sets
	return true
}

func (n *nodeIndex) add(nv pairIdentity, at location) {
	if nv.name == "" {
		return
	}
	n.ids[nv.id] = true
	first, twice := n.byName[nv.name]
	n.repeated = n.repeated || twice
	if !twice || at.set < first.set {
		n.byName[nv.name] = at
	}
}

type pairIdentity struct{ id, name string }

// identify returns the ID and name of an nvpair, or the zero value for any other token.
func identify(t etree.Token) pairIdentity {
	if e, ok := t.(*etree.Element); ok && e.Tag == "nvpair" {
		return pairIdentity{document.ID(e), document.Get(e, "name")}
	}
	return pairIdentity{}
}

// hasID reports whether one of the node's nvpairs has the given ID.
func (n *nodeIndex) hasID(id string) bool { return n != nil && n.ids[id] }

// pair returns the nvpair that has the given name, and the set that contains the nvpair. Both results are nil if
// there is no such nvpair.
func (n *nodeIndex) pair(name string) (nv, set *etree.Element) {
	if n == nil {
		return nil, nil
	}
	at, ok := n.byName[name]
	if !ok {
		return nil, nil
	}
	set = n.sets[at.set]
	return set.Child[at.at].(*etree.Element), set //nolint:forcetypeassert // only nvpair elements are indexed
}

// pairs returns all nvpairs with the given name.
func (n *nodeIndex) pairs(name string) []*etree.Element {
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

// setForNewPair returns the existing attribute set that should receive a new nvpair, or nil if there is
// none. The set must have the given tag and id. If id is empty, the first set that has the tag and no
// rule is chosen.
func (n *nodeIndex) setForNewPair(tag, id string) *etree.Element {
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
