// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A difference lists the elements that a write changed or created. The user's permissions for those
// elements are checked later, in the new document. The err field is set if a change has already been
// denied.
type difference struct {
	changed []*etree.Element // elements whose attributes or text changed
	created []*etree.Element // roots of the new subtrees
	err     error
}

// childKey identifies a child element, so that it can be matched across two versions of a
// document.
type childKey struct {
	tag, id string
	nth     int // index among siblings with the same tag and id
}

// childList holds the child elements of one element with their keys.
type childList struct {
	list []*etree.Element
	keys []childKey
	at   map[childKey]int
}

func indexChildren(e *etree.Element) childList {
	f := childList{at: map[childKey]int{}}
	seen := map[childKey]int{}
	for c := range document.Children(e, "") {
		k := childKey{tag: c.FullTag(), id: document.ID(c)}
		seen[k]++
		k.nth = seen[k]
		f.at[k] = len(f.list)
		f.list, f.keys = append(f.list, c), append(f.keys, k)
	}
	return f
}

// compare checks the differences between the old and new versions of one element.
func (d *difference) compare(g *Guard, old, now *etree.Element) {
	if !document.SameAttrs(old, now) || !slices.Equal(textNodes(old), textNodes(now)) {
		if g.rights[old] != Write || setsHiddenAttr(old, now) {
			d.deny("change", old)
			return
		}
		d.changed = append(d.changed, now)
	}
	was, is := indexChildren(old), indexChildren(now)
	for i, k := range was.keys {
		if _, stays := is.at[k]; !stays {
			d.checkDelete(g, was.list[i])
		}
	}
	last := -1 // used to detect a reordering of elements that the user may not write
	for i, c := range is.list {
		j, known := was.at[is.keys[i]]
		if !known {
			d.checkCreate(c)
			continue
		}
		mate := was.list[j]
		if g.rights[mate] != Write {
			if j < last {
				d.deny("move", mate)
			}
			last = max(last, j)
		}
		d.compare(g, mate, c)
	}
}

// setsHiddenAttr reports whether the write assigned a value to an attribute that the user may not read. Such a write is
// denied even if the value stays the same. Otherwise a user could test guesses of the hidden value, because only a
// write of the correct value would succeed.
func setsHiddenAttr(old, now *etree.Element) bool {
	return slices.ContainsFunc(old.Attr, func(a etree.Attr) bool {
		v, has := document.Lookup(now, a.FullKey())
		return has && v != a.Value && strings.HasPrefix(a.Value, placeholder)
	})
}

func (d *difference) deny(what string, e *etree.Element) {
	if d.err == nil {
		d.err = deniedError(what, e)
	}
}

// checkDelete checks that the user has write access to a deleted element and all its
// descendants.
func (d *difference) checkDelete(g *Guard, e *etree.Element) {
	for c := range document.All(e, "") {
		if g.rights[c] != Write {
			d.deny("delete", c)
			return
		}
	}
}

// checkCreate records that the write added an element. It denies the write if the element contains the placeholder of
// a hidden value, because the write has then copied content that the user may not read.
func (d *difference) checkCreate(e *etree.Element) {
	for c := range document.All(e, "") {
		hidden := slices.ContainsFunc(c.Attr, func(a etree.Attr) bool { return strings.Contains(a.Value, placeholder) }) ||
			slices.ContainsFunc(textNodes(c), func(t string) bool { return strings.Contains(t, placeholder) })
		if hidden {
			d.deny("copy", c)
			return
		}
	}
	d.created = append(d.created, e)
}

// textNodes lists the text nodes and comments that are direct children of an element.
func textNodes(e *etree.Element) []string {
	var list []string
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.CharData:
			list = append(list, "text "+t.Data)
		case *etree.Comment:
			list = append(list, "comment "+t.Data)
		}
	}
	return list
}
