// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// maxLooks bounds the changes among the children of one element times their number. Each
// change names its place among them, and whoever makes or applies it looks at them all.
const maxLooks = 20_000_000

// crowded reports whether so much changes among the children of an element that it is
// faster to create it again.
func crowded(a, b *etree.Element) bool {
	most := max(len(a.Child), len(b.Child))
	if most*most <= maxLooks {
		return false
	}
	was, is := document.Apart(a.Child, b.Child)
	if (len(was)+len(is))*most <= maxLooks {
		return false
	}
	free := map[key][]etree.Token{}
	for _, t := range was {
		free[keyOf(t)] = append(free[keyOf(t)], t)
	}
	partner := make([]etree.Token, len(is))
	changes := len(was)
	for i, t := range is {
		queue := free[keyOf(t)]
		if len(queue) == 0 {
			changes++
			continue
		}
		partner[i], free[keyOf(t)] = queue[0], queue[1:]
		changes--
	}
	for i, stays := range steady(was, partner) {
		if partner[i] != nil && (!stays || changed(partner[i], is[i])) {
			changes++
		}
	}
	return changes*most > maxLooks
}

func changed(a, b etree.Token) bool {
	was, _ := a.(*etree.Element)
	is, _ := b.(*etree.Element)
	return !document.Equal(was, is)
}
