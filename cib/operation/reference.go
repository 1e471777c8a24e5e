// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A referenceKey identifies an element that has an id-ref instead of an id among its siblings.
type referenceKey struct{ tag, target, name string }

// referenceKeyOf returns the key of a reference. The second result is false for any other element. An nvpair that has
// its own name is identified by that name, so that a request can point it to another target.
func referenceKeyOf(e *etree.Element) (referenceKey, bool) {
	target, refers := document.Lookup(e, "id-ref")
	if _, hasID := document.Lookup(e, "id"); hasID || !refers {
		return referenceKey{}, false
	}
	if name := document.Get(e, "name"); name != "" {
		return referenceKey{tag: e.Tag, name: name}, true
	}
	return referenceKey{tag: e.Tag, target: target}, true
}

// matchesByReference reports whether an item of a request matches only an element with the same [referenceKey].
// Otherwise an item without an id matches the first element with its tag.
func (w *writer) matchesByReference(item *etree.Element) bool {
	_, ok := referenceKeyOf(item)
	return ok && !w.meta.OlderRelease
}

// isOnlyChildOfItsKind reports whether the schema allows the parent only one child with the item's tag. The tag then
// identifies that child, even if it is a reference.
func isOnlyChildOfItsKind(parent, item *etree.Element) bool {
	return item.Tag == "operations" || item.Tag == "rule" && parent.Tag != "rule" && parent.Tag != "rsc_location"
}

// findChild returns the child of parent that an item of a request stands for, or nil.
func (w *writer) findChild(parent, item *etree.Element) *etree.Element {
	if !w.matchesByReference(item) || isOnlyChildOfItsKind(parent, item) {
		return find(parent, item)
	}
	for c := range document.Children(parent, item.Tag) {
		if sameReference(c, item) {
			return c
		}
	}
	return nil
}

// withSameReference wraps a predicate, so that a reference in a request does not match an unrelated element.
func (w *writer) withSameReference(fits func(e, in *etree.Element) bool) func(e, in *etree.Element) bool {
	return func(e, in *etree.Element) bool {
		return fits(e, in) && (!w.matchesByReference(in) || sameReference(e, in))
	}
}

func sameReference(a, b *etree.Element) bool {
	keyA, _ := referenceKeyOf(a)
	keyB, _ := referenceKeyOf(b)
	return keyA == keyB
}
