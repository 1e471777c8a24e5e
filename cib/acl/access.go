// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/cib/xpath"
)

// A Right is a user's level of access to an element and its attributes.
type Right uint8

// These are the rights, in increasing order. Each right includes the ones before it.
const (
	None Right = iota
	Read
	Write
)

// forChild returns a user's right to a child element, given the user's right r to the parent.
// k holds the permissions (read, write, deny) that the ACLs set directly on the child.
func (r Right) forChild(k kind) Right {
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

// Access holds a user's right to each element of one document.
type Access struct {
	root   *etree.Element
	marks  map[*etree.Element]kind
	rights map[*etree.Element]Right // has no entry for elements with the right None
	secret map[*etree.Element]bool  // the operation history entries whose digests the user must not see
	denies bool                     // at least one rule is a deny rule
}

// On evaluates the rules against a document and returns the user's right to each element. The
// document must not change while the result is in use.
func (r Rules) On(root *etree.Element) Access {
	a := Access{root: root, marks: map[*etree.Element]kind{}}
	for _, p := range r.list {
		found, err := xpath.Owners(root, p.xpath)
		if err != nil && p.kind == deny {
			// This deny rule is invalid, so there is no way to know which elements it was meant to protect. Deny
			// everything.
			return Access{root: root}
		}
		a.denies = a.denies || p.kind == deny
		for _, e := range found {
			a.marks[e] |= p.kind
		}
	}
	a.rights = map[*etree.Element]Right{}
	a.assignRights(root, None)
	a.hideTrial()
	a.secret = a.findSecretOps(root)
	return a
}

// hideTrial hides the rollback record from a user who cannot read the whole configuration. The rollback record is
// the data that is needed to undo an unconfirmed commit (see the package trial). It contains changed values from
// every section, so it could reveal values that the user may not read.
func (a Access) hideTrial() {
	record := document.ChildWith(document.Section(a.root, "crm_config"), "cluster_property_set", "id", trial.SetID)
	if record == nil {
		return
	}
	// If any deny rule applies to the user, hide the rollback record, even if the rule currently matches no element.
	// The unconfirmed commit might have deleted a protected element. The rule then matches nothing, but the rollback
	// record still contains the element.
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

// assignRights computes the user's right to the element e and to each of its descendants.
func (a Access) assignRights(e *etree.Element, above Right) {
	right := above.forChild(a.marks[e])
	if right != None {
		a.rights[e] = right
	}
	for c := range document.Children(e, "") {
		a.assignRights(c, right)
	}
}

// To returns the user's right to an element of the document.
func (a Access) To(e *etree.Element) Right { return a.rights[e] }

// View returns a copy of the readable part of the document, or nil if nothing is readable.
func (a Access) View() *etree.Element { return a.view(a.root, None) }

func (a Access) view(e *etree.Element, above Right) *etree.Element {
	right := above.forChild(a.marks[e])
	seen := &etree.Element{Space: e.Space, Tag: e.Tag}
	if right != None {
		for i := range e.Attr {
			if !a.isSecretDigest(e, &e.Attr[i]) {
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
