// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Shells number resource sets by position, so one ID can name different sets in two versions of a constraint. Merging
// them by ID could produce an order that neither side wrote, so a constraint with several sets is replaced as a whole.
// Rules are numbered too, so the same applies if both sides have changed a constraint's existing rules.

// attrWhole marks both versions of a constraint that a change holds in full. The changes that older releases stored
// hold only the modified parts. Those releases ignore the attribute, because it is the same in both versions.
const attrWhole = "merge-whole"

func countSets(e *etree.Element) int { return len(e.SelectElements("resource_set")) }

// mergeConstraint merges the change to a constraint.
func (m *merger) mergeConstraint(now, before, after *etree.Element) {
	if n := countSets(now); n <= 1 && countSets(before) == n && countSets(after) == n && canMergeRules(now, before, after) {
		m.mergeElement(now, before, after)
		return
	}
	before, after = document.Clone(before), document.Clone(after)
	document.Unset(before, attrWhole)
	document.Unset(after, attrWhole)
	if !document.Equal(now, before) && !document.Equal(now, after) {
		m.recordConflict(now, "", false)
	}
	m.mergeElement(now, document.Clone(now), after)
}

// canMergeRules reports whether the rules of a constraint can be matched by ID. They can if only one side has changed
// them, if both sides agree, or if the target document has merely appended rules and the change adds none.
func canMergeRules(now, before, after *etree.Element) bool {
	was, is, here := before.SelectElements("rule"), after.SelectElements("rule"), now.SelectElements("rule")
	same := func(a, b []*etree.Element) bool { return slices.EqualFunc(a, b, document.Equal) }
	isAppended := len(is) > 0 && len(is) <= len(was) && len(here) > len(was) && same(was, here[:len(was)])
	return same(was, is) || same(was, here) || same(is, here) || isAppended
}
