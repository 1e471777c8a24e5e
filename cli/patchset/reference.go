// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// referenceAttrs are the attributes that tell a reference from its siblings. A path cannot contain them, because
// Pacemaker understands only id in a path. A change that addresses a reference therefore repeats them as its own
// attributes, which Pacemaker ignores.
var referenceAttrs = []string{"id-ref", "name"}

// isReference reports whether an XML node is an empty element that has an id-ref instead of an id.
func isReference(t etree.Token) bool {
	e, _ := t.(*etree.Element)
	_, hasID := document.Lookup(e, "id")
	return !hasID && document.Get(e, "id-ref") != "" && len(childTokens(e)) == 0
}

// referenceKey returns the values of the referenceAttrs of a reference or a change.
func referenceKey(e *etree.Element) string {
	var key strings.Builder
	for _, name := range referenceAttrs {
		key.WriteString("\x00" + document.Get(e, name))
	}
	return key.String()
}

// newChange creates a change that addresses the XML node t, which is at the given path.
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

// unmatchRepeatedReferences marks identical references as deleted and created, because a change cannot address any of
// them but the first.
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

// findTarget returns the XML node that a change addresses, or nil. If the change comes from a tool that does not write
// the referenceAttrs, a path that ends without an id selects the only reference with that tag. It is an error if there
// are several, because the patchset does not say which one is meant.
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
		return nil, fmt.Errorf("%w: %s matches several references; create the patchset again with this release's crm_diff",
			ErrMismatch, path)
	case len(found) > 0:
		return found[0], nil
	case named:
		return nil, nil
	}
	return first, nil
}
