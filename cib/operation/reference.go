// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A referenceKey distinguishes a reference from its siblings. A reference is an element that has an id-ref attribute
// instead of an id.
type referenceKey struct{ tag, target, name string }

// referenceKeyOf returns the key of a reference, which is an element that has an id-ref but no id. The second result is
// false if e is not a reference. If the reference is an nvpair with a name, the key contains the name instead of the
// id-ref. A request can thus find the nvpair by name and change its id-ref.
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

// isReference reports whether an element from a request must be looked up in the document by its
// [referenceKey]. If the result is false, an element without an id matches the first element in the document that
// has the same tag.
func isReference(item *etree.Element) bool {
	_, ok := referenceKeyOf(item)
	return ok
}

// isOnlyChildOfItsKind reports whether the schema allows at most one element with the item's tag below parent. In
// that case the tag is enough to identify the element, and its id-ref need not match.
func isOnlyChildOfItsKind(parent, item *etree.Element) bool {
	return item.Tag == "operations" || item.Tag == "rule" && parent.Tag != "rule" && parent.Tag != "rsc_location"
}

// findChild returns the child of parent that matches an element from a request, or nil.
func findChild(parent, item *etree.Element) *etree.Element {
	if !isReference(item) || isOnlyChildOfItsKind(parent, item) {
		return find(parent, item)
	}
	for c := range document.Children(parent, item.Tag) {
		if sameReference(c, item) {
			return c
		}
	}
	return nil
}

// withSameReference returns a stricter version of the predicate fits, which compares an element of the document
// with an element of the request. If the request's element is a reference (id-ref), the new predicate also
// requires both elements to have the same [referenceKey].
func withSameReference(fits func(e, in *etree.Element) bool) func(e, in *etree.Element) bool {
	return func(e, in *etree.Element) bool {
		return fits(e, in) && (!isReference(in) || sameReference(e, in))
	}
}

func sameReference(a, b *etree.Element) bool {
	keyA, _ := referenceKeyOf(a)
	keyB, _ := referenceKeyOf(b)
	return keyA == keyB
}
