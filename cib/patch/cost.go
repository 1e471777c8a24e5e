// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// maxComparisons limits the number of changed children of an element multiplied by its total number of
// children. Creating or applying each change scans all the siblings.
const maxComparisons = 20_000_000

// tooManyChanges reports whether so many children of an element change that recreating the element is faster.
func tooManyChanges(a, b *etree.Element) bool {
	most := max(len(a.Child), len(b.Child))
	if most*most <= maxComparisons {
		return false
	}
	was, is := document.Apart(a.Child, b.Child)
	if (len(was)+len(is))*most <= maxComparisons {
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
	for i, stays := range unmoved(was, partner) {
		if partner[i] != nil && (!stays || changed(partner[i], is[i])) {
			changes++
		}
	}
	return changes*most > maxComparisons
}

func changed(a, b etree.Token) bool {
	was, _ := a.(*etree.Element)
	is, _ := b.(*etree.Element)
	return !document.Equal(was, is)
}
