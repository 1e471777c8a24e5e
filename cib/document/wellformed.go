// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/beevik/etree"
)

// CheckChanges compares two versions of a tree and checks each new or modified element. It returns
// an error if the parser would refuse the element's name or one of its attributes.
//
// An element must itself declare each namespace prefix that it uses. A declaration on an ancestor is not
// enough, because patchsets and sections are written and parsed without their ancestors.
func CheckChanges(old, next *etree.Element, lim Limits) error {
	var err error
	var before *etree.Element
	Compare(old, next, func(_ Trail, e *etree.Element) { before = e }, func(_ Trail, e *etree.Element) {
		if err == nil {
			err = lim.checkStartTag(before, e)
		}
	})
	return err
}

// checkStartTag checks the name and the attributes of e. The first argument is the old version of e, which must be
// valid. To save time, checkStartTag skips the names and values that are the same as in the old version.
func (lim Limits) checkStartTag(before, e *etree.Element) error {
	if (e.Tag != before.Tag || e.Space != before.Space) && !lim.isName(e.Space, e.Tag) {
		return fmt.Errorf("document: %.60q is not a valid element name", e.FullTag())
	}
	if !declaresPrefix(e, e.Space) {
		return fmt.Errorf("document: element %s does not declare its namespace prefix", e.FullTag())
	}
	for i := range e.Attr {
		a := &e.Attr[i]
		if a.Space != "" && a.Space != "xmlns" && !declaresPrefix(e, a.Space) {
			return fmt.Errorf("document: element %s does not declare the namespace prefix of %s", e.Tag, a.FullKey())
		}
		sameName := i < len(before.Attr) && before.Attr[i].Key == a.Key && before.Attr[i].Space == a.Space
		if !sameName && !lim.isName(a.Space, a.Key) {
			return fmt.Errorf("document: %.60q is not a valid attribute name", a.FullKey())
		}
		if (!sameName || before.Attr[i].Value != a.Value) && !isText(a.Value) {
			return fmt.Errorf("document: attribute %s of %s has a character that XML does not allow: %.60q", a.Key, e.Tag, a.Value)
		}
	}
	return nil
}

// declaresPrefix reports whether e itself declares a namespace prefix. The empty prefix and "xml" need
// no declaration, so they always count as declared.
func declaresPrefix(e *etree.Element, prefix string) bool {
	return prefix == "" || prefix == "xml" || slices.ContainsFunc(e.Attr, func(a etree.Attr) bool {
		return a.Space == "xmlns" && a.Key == prefix && a.Value != ""
	})
}

// isName reports whether the parser accepts a qualified name.
func (lim Limits) isName(space, local string) bool {
	r := reader{s: join(space, local), lim: lim}
	gotSpace, gotLocal, err := r.parseName("")
	return err == nil && gotSpace == space && gotLocal == local
}

// isText reports whether s is valid UTF-8 and has only characters that XML allows.
func isText(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] >= utf8.RuneSelf {
			r := reader{s: s[i:]}
			return r.checkText() == nil
		}
	}
	return true
}
