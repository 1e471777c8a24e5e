// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Cluster shells such as crm generate the ID of a resource set from the set's position in its constraint. In two
// versions of a constraint, the same ID can therefore belong to different sets. Merging the sets by ID could
// produce a start order that neither side of the merge intended. To avoid that, the merge replaces the whole
// constraint if the constraint has several sets.
//
// The IDs of rules are generated in the same way. The merge therefore also replaces the whole constraint if both
// sides have changed its existing rules.

// attrWhole is the name of a marker attribute for constraints. The marker means that a [Change] contains the complete
// constraint. In contrast, a Change that an older release has stored contains only the modified parts. The marker is
// set on both the old and the new version of the constraint. An older release that applies the Change therefore sees no
// difference in this attribute, and ignores the marker.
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

// canMergeRules reports whether the rules of a constraint can be matched by ID during a merge. Matching by ID is safe
// if only one side has changed the rules, or if both sides have made the same changes. It is also safe if the target
// document has only appended rules and the change adds none.
func canMergeRules(now, before, after *etree.Element) bool {
	was, is, here := before.SelectElements("rule"), after.SelectElements("rule"), now.SelectElements("rule")
	same := func(a, b []*etree.Element) bool { return slices.EqualFunc(a, b, document.Equal) }
	isAppended := len(is) > 0 && len(is) <= len(was) && len(here) > len(was) && same(was, here[:len(was)])
	return same(was, is) || same(was, here) || same(is, here) || isAppended
}
