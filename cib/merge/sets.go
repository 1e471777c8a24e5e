// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Cluster shells such as crm derive the IDs of resource sets from their positions. In two versions of a
// constraint, the same ID can therefore belong to different sets. Merging the sets by ID could produce an order
// that neither side wrote, so a constraint with several sets is replaced as a whole. The IDs of rules also depend
// on position, so a constraint is also replaced as a whole if both sides have changed its existing rules.

// attrWhole is the name of an attribute that marks a constraint that a [Change] contains in full. Changes that
// were stored by older releases contain only the modified parts of a constraint. The attribute is set on both the
// old and the new version of the constraint, so older releases see no difference and ignore it.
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

// canMergeRules reports whether the rules of a constraint can be matched by ID. That is possible in three cases:
// only one side has changed the rules; both sides have made the same changes; or the target document has only
// appended rules and the change adds no rules.
func canMergeRules(now, before, after *etree.Element) bool {
	was, is, here := before.SelectElements("rule"), after.SelectElements("rule"), now.SelectElements("rule")
	same := func(a, b []*etree.Element) bool { return slices.EqualFunc(a, b, document.Equal) }
	isAppended := len(is) > 0 && len(is) <= len(was) && len(here) > len(was) && same(was, here[:len(was)])
	return same(was, is) || same(was, here) || same(is, here) || isAppended
}
