// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package document

import "github.com/beevik/etree"

// Compare calls gone for the elements of a that b does not have as they are, and come
// for those of b, each with the elements above it, which hold during the call only. An
// element that merely changed is gone and comes; what both documents share (see
// [Draft]) is not looked at.
func Compare(a, b *etree.Element, gone, come func(above Trail, e *etree.Element)) {
	c := comparison{gone: gone, come: come}
	const usualDepth = 8
	c.compare(make(Trail, 0, usualDepth), a, make(Trail, 0, usualDepth), b)
}

type comparison struct {
	gone, come func(above Trail, e *etree.Element)
}

func (c comparison) compare(overA Trail, a *etree.Element, overB Trail, b *etree.Element) {
	if a == b {
		return
	}
	c.gone(overA, a)
	c.come(overB, b)
	overA, overB = append(overA, a), append(overB, b)
	was, is := Apart(a.Child, b.Child)
	for ; len(was) > 0 && len(is) > 0; was, is = was[1:], is[1:] { // mostly all stay in their places
		if Shared(was[0], is[0]) {
			continue
		}
		x, _ := was[0].(*etree.Element)
		y, _ := is[0].(*etree.Element)
		if x == nil || y == nil || twinOf(x) != twinOf(y) {
			break
		}
		c.compare(overA, x, overB, y)
	}
	if len(was)+len(is) == 0 {
		return
	}
	mates := map[twin][]*etree.Element{}
	for _, t := range was {
		if e, ok := t.(*etree.Element); ok {
			mates[twinOf(e)] = append(mates[twinOf(e)], e)
		}
	}
	var fresh []*etree.Element
	for _, t := range is {
		e, ok := t.(*etree.Element)
		if !ok {
			continue
		}
		mate := mates[twinOf(e)]
		if len(mate) == 0 {
			fresh = append(fresh, e)
			continue
		}
		mates[twinOf(e)] = mate[1:]
		c.compare(overA, mate[0], overB, e)
	}
	for _, left := range mates {
		for _, e := range left {
			each(overA, e, c.gone)
		}
	}
	for _, e := range fresh {
		each(overB, e, c.come)
	}
}

// twin is what two versions of an element have in common.
type twin struct{ space, tag, id string }

func twinOf(e *etree.Element) twin { return twin{e.Space, e.Tag, ID(e)} }

// Shared reports whether two children are the very same. For elements it is several times
// faster than ==, which counts in lists of thousands.
func Shared(a, b etree.Token) bool {
	if x, ok := a.(*etree.Element); ok {
		y, _ := b.(*etree.Element)
		return x == y
	}
	return a == b
}

// Apart leaves out what both lists have at their beginnings and ends.
func Apart(a, b []etree.Token) (restA, restB []etree.Token) {
	for len(a) > 0 && len(b) > 0 && Shared(a[0], b[0]) {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && Shared(a[len(a)-1], b[len(b)-1]) {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return a, b
}

// each calls f for an element and all below it.
func each(above Trail, e *etree.Element, f func(above Trail, e *etree.Element)) {
	f(above, e)
	above = append(above, e)
	for c := range Children(e, "") {
		each(above, c, f)
	}
}
