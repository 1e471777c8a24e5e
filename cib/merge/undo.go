// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Undo is [Change.Apply] for a change that reverses an earlier one. It returns the same document, but reports more
// conflicts. The author of an edit has just seen the configuration, whereas an undo may come long after the change
// and restores what nobody has reviewed. These cases are therefore conflicts too:
//
//   - The undo restores or reorders members of a group or resource set that has gained other members since. The
//     merge would have to guess the order in which they start.
//   - The undo changes a set of attributes whose rule has been edited since. The old values would apply under a
//     condition for which they were not meant.
func (c Change) Undo(root *etree.Element) (*etree.Element, []Conflict) { return c.apply(root, true) }

// checkUndo records the conflicts that apply only to an undo. The arguments was, is and here list an element's
// children before the change, after the change, and in the target document.
func (m *merger) checkUndo(now *etree.Element, was, is, here siblings) {
	if hasOrderedMembers(now) && hasOwnMember(here, was, is) {
		old, wanted := commonMembers(was, is, here), commonMembers(is, was, here)
		reorders := !slices.Equal(old, wanted) && !slices.Equal(commonMembers(here, was, is), wanted)
		if reorders || hasOwnMember(is, was, here) {
			m.recordConflict(now, "", false)
		}
	}
	if isAttributeSet(now) {
		present, old := ruleOf(here), ruleOf(was)
		// A change that an older release has stored holds only a stub of an unchanged rule.
		isStub := old != nil && len(old.Child) == 0 && document.Get(old, "id-ref") == ""
		if !isStub && !sameRule(present, old) && !sameRule(present, ruleOf(is)) {
			m.recordConflict(now, "", false)
		}
	}
}

// hasOwnMember reports whether the list s has a member that is in neither a nor b.
func hasOwnMember(s, a, b siblings) bool {
	return slices.ContainsFunc(members(s), func(k childKey) bool { return a.at[k] == nil && b.at[k] == nil })
}

// commonMembers returns the members that occur in all three lists, in the order of s.
func commonMembers(s, a, b siblings) []childKey { return members(siblings{keys: s.commonKeys(a, b)}) }

func ruleOf(s siblings) *etree.Element {
	if i := slices.IndexFunc(s.keys, func(k childKey) bool { return k.tag == "rule" }); i >= 0 {
		return s.at[s.keys[i]]
	}
	return nil
}

func sameRule(a, b *etree.Element) bool {
	return a == b || a != nil && b != nil && document.Equal(a, b)
}
