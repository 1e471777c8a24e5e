// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// referenceAttrs lists the attributes that identify a reference. A reference is an element that has an id-ref
// instead of an id. Pacemaker supports only the id attribute in the path of a change, so the listed attributes
// cannot go into the path. They are copied to the <change> element instead. Pacemaker ignores them there.
var referenceAttrs = []string{"id-ref", "name"}

// isReference reports whether an XML node is an empty element that has an id-ref instead of an id.
func isReference(t etree.Token) bool {
	e, _ := t.(*etree.Element)
	_, hasID := document.Lookup(e, "id")
	return !hasID && document.Get(e, "id-ref") != "" && len(childTokens(e)) == 0
}

// referenceKey joins an element's id-ref and name attributes into a key. The key is used to match a <change> element
// with its target.
func referenceKey(e *etree.Element) string {
	var key strings.Builder
	for _, name := range referenceAttrs {
		key.WriteString("\x00" + document.Get(e, name))
	}
	return key.String()
}

// newChange creates a <change> element for the XML node t, which is at the given path.
func newChange(operation, path string, t etree.Token) *etree.Element {
	change := document.New("change", "operation", operation, "path", path)
	if e, ok := t.(*etree.Element); ok && isReference(e) {
		for _, name := range referenceAttrs {
			if v, has := document.Lookup(e, name); has {
				document.Set(change, name, v)
			}
		}
	}
	return change
}

// unmatchRepeatedReferences marks duplicate references for deletion and re-creation. Duplicate references are
// siblings with the same id-ref and name. They cannot be changed individually, because a <change> element always
// selects the first duplicate.
func unmatchRepeatedReferences(old []item[etree.Token], partner, back []int) {
	count := map[string]int{}
	for i, o := range old {
		if isReference(o.it) {
			count[name(o.it, i)]++
		}
	}
	for i, o := range old {
		if partner[i] >= 0 && isReference(o.it) && count[name(o.it, i)] > 1 {
			back[partner[i]] = -1
			partner[i] = -1
		}
	}
}

// findTarget returns the XML node to which a change applies, or nil.
//
// If the target has no id, the <change> element normally identifies the target by its id-ref and name attributes.
// Patchsets from other tools lack these two attributes. In that case, findTarget looks for any element that
// matches the path and has an id-ref. It returns an error if more than one element matches.
func findTarget(top, change *etree.Element, commentAt int) (etree.Token, error) {
	path := document.Get(change, "path")
	first := find(top, path, commentAt)
	e, isElement := first.(*etree.Element)
	if !isElement || strings.HasSuffix(path, "]") || document.Get(change, "operation") == "create" {
		return first, nil
	}
	named := document.Get(change, "id-ref") != ""
	var found []etree.Token
	for sibling := range document.Children(e.Parent(), e.Tag) {
		if isReference(sibling) && (!named || referenceKey(sibling) == referenceKey(change)) {
			found = append(found, sibling)
		}
	}
	switch {
	case len(found) > 1 && !named:
		return nil, fmt.Errorf("%w: %s matches several elements that have an id-ref; "+
			"create the patchset again with this release's crm_diff",
			ErrMismatch, path)
	case len(found) > 0:
		return found[0], nil
	case named:
		return nil, nil
	}
	return first, nil
}
