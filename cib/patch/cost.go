// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// maxComparisons limits the cost of the changes to one element's children. Creating or
// applying a change scans all siblings, so the cost is the number of changed children
// multiplied by the total number of children.
const maxComparisons = 20_000_000

// tooManyChanges reports whether a and b differ in so many children that deleting and recreating the whole element
// is faster than changing the children one by one.
func tooManyChanges(a, b *etree.Element) bool {
	most := max(len(a.Child), len(b.Child))
	if most*most <= maxComparisons {
		return false
	}
	was, is := document.Apart(a.Child, b.Child)
	if (len(was)+len(is))*most <= maxComparisons {
		return false
	}
	free := map[childKey][]etree.Token{}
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
	for i, stays := range longestOrderedSubsequence(was, partner) {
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
