// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cib/xpath"
)

// A Right is what a user may do with an element and its attributes.
type Right uint8

// The rights; each includes those before it.
const (
	None Right = iota
	Read
	Write
)

// under returns the right to an element with the permissions k of its own, whose
// parent has the right r.
func (r Right) under(k kind) Right {
	switch {
	case k&deny != 0:
		return None
	case k&write != 0:
		return Write
	case k&read != 0:
		return max(r, Read)
	}
	return r
}

// Access is what a user may do with each element of one document.
type Access struct {
	root   *etree.Element
	marks  map[*etree.Element]kind
	rights map[*etree.Element]Right // from Read on
	secret map[*etree.Element]bool  // history entries that tell of hidden parameters
	denies bool                     // one of the rules does
}

// On applies the rules to a document, which is not to change as long as the result
// is used.
func (r Rules) On(root *etree.Element) Access {
	a := Access{root: root, marks: map[*etree.Element]kind{}}
	for _, p := range r.list {
		found, err := xpath.Owners(root, p.xpath)
		if err != nil && p.kind == deny {
			// Nobody knows what it was to protect.
			return Access{root: root}
		}
		a.denies = a.denies || p.kind == deny
		for _, e := range found {
			a.marks[e] |= p.kind
		}
	}
	a.rights = map[*etree.Element]Right{}
	a.spread(root, None)
	a.hideTrial()
	a.secret = a.secrets(root)
	return a
}

// hideTrial denies the record of a commit on trial to whoever may not read the whole
// configuration: it has the values that the commit changed, wherever they are.
func (a Access) hideTrial() {
	record := document.ChildWith(document.Section(a.root, "crm_config"), "cluster_property_set", "id", trial.SetID)
	if record == nil {
		return
	}
	// A denial may have been for something that the commit removed.
	restricted := a.denies
	for e := range document.All(document.Child(a.root, "configuration"), "") {
		restricted = restricted || a.rights[e] == None
	}
	for e := range document.All(record, "") {
		if restricted {
			a.marks[e] = deny
			delete(a.rights, e)
		}
	}
}

// spread gives each element its right, from the top down.
func (a Access) spread(e *etree.Element, above Right) {
	right := above.under(a.marks[e])
	if right != None {
		a.rights[e] = right
	}
	for c := range document.Children(e, "") {
		a.spread(c, right)
	}
}

// To returns the right to an element of the document.
func (a Access) To(e *etree.Element) Right { return a.rights[e] }

// View returns what the user may read of the document, as a copy, or nil.
func (a Access) View() *etree.Element { return a.view(a.root, None) }

func (a Access) view(e *etree.Element, above Right) *etree.Element {
	right := above.under(a.marks[e])
	seen := &etree.Element{Space: e.Space, Tag: e.Tag}
	if right != None {
		for i := range e.Attr {
			if !a.sum(e, &e.Attr[i]) {
				seen.Attr = append(seen.Attr, e.Attr[i])
			}
		}
	} else if id, ok := document.Lookup(e, "id"); ok {
		document.Set(seen, "id", id)
	}
	for _, t := range e.Child {
		c, ok := t.(*etree.Element)
		if !ok {
			if right != None {
				seen.AddChild(document.CloneToken(t, nil))
			}
			continue
		}
		if s := a.view(c, right); s != nil {
			seen.AddChild(s)
		}
	}
	if right == None && len(seen.Child) == 0 {
		return nil
	}
	return seen
}
