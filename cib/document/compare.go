// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import "github.com/beevik/etree"

// Compare reports the differences between the trees a and b. It calls onOld for each element
// that is only in the first tree, and onNew for each element that is only in the second
// tree. A modified element is passed to both callbacks.
//
// The callbacks also receive the element's ancestors, in a slice that is valid only during
// the call. Subtrees that the two trees share (see [Draft]) are skipped.
func Compare(a, b *etree.Element, onOld, onNew func(above Trail, e *etree.Element)) {
	c := comparison{onOld: onOld, onNew: onNew}
	const usualDepth = 8
	c.compare(make(Trail, 0, usualDepth), a, make(Trail, 0, usualDepth), b)
}

type comparison struct {
	onOld, onNew func(above Trail, e *etree.Element)
}

func (c comparison) compare(overA Trail, a *etree.Element, overB Trail, b *etree.Element) {
	if a == b {
		return
	}
	c.onOld(overA, a)
	c.onNew(overB, b)
	overA, overB = append(overA, a), append(overB, b)
	was, is := Apart(a.Child, b.Child)
	for ; len(was) > 0 && len(is) > 0; was, is = was[1:], is[1:] { // fast path: most children keep their positions
		if Shared(was[0], is[0]) {
			continue
		}
		x, _ := was[0].(*etree.Element)
		y, _ := is[0].(*etree.Element)
		if x == nil || y == nil || identityOf(x) != identityOf(y) {
			break
		}
		c.compare(overA, x, overB, y)
	}
	if len(was)+len(is) == 0 {
		return
	}
	candidates := map[identity][]*etree.Element{}
	for _, t := range was {
		if e, ok := t.(*etree.Element); ok {
			candidates[identityOf(e)] = append(candidates[identityOf(e)], e)
		}
	}
	var fresh []*etree.Element
	for _, t := range is {
		e, ok := t.(*etree.Element)
		if !ok {
			continue
		}
		matches := candidates[identityOf(e)]
		if len(matches) == 0 {
			fresh = append(fresh, e)
			continue
		}
		candidates[identityOf(e)] = matches[1:]
		c.compare(overA, matches[0], overB, e)
	}
	for _, left := range candidates {
		for _, e := range left {
			visitSubtree(overA, e, c.onOld)
		}
	}
	for _, e := range fresh {
		visitSubtree(overB, e, c.onNew)
	}
}

// identity is the key by which two versions of an element are matched.
type identity struct{ space, tag, id string }

func identityOf(e *etree.Element) identity { return identity{e.Space, e.Tag, ID(e)} }

// Shared reports whether two tokens are the same XML node in memory. For elements it is
// several times faster than ==, which matters when an element has thousands of children.
func Shared(a, b etree.Token) bool {
	if x, ok := a.(*etree.Element); ok {
		y, _ := b.(*etree.Element)
		return x == y
	}
	return a == b
}

// Apart removes the common prefix and suffix from two lists of XML nodes, and returns the rest of
// each list.
func Apart(a, b []etree.Token) (restA, restB []etree.Token) {
	for len(a) > 0 && len(b) > 0 && Shared(a[0], b[0]) {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && Shared(a[len(a)-1], b[len(b)-1]) {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return a, b
}

// visitSubtree calls f for an element and all its descendants.
func visitSubtree(above Trail, e *etree.Element, f func(above Trail, e *etree.Element)) {
	f(above, e)
	above = append(above, e)
	for c := range Children(e, "") {
		visitSubtree(above, c, f)
	}
}
