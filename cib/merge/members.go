// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// The members of a group or resource set start in the order in which they are listed, so a merge must preserve
// that order. If one side of a merge renames a resource or wraps it in a group, the list loses one member and
// gains another. The merge puts the new member in the position of the removed one, even if the other side has
// added members nearby. The merge can only guess from the positions which member replaces which, so it also
// reports a conflict if both sides have changed the list.

func hasOrderedMembers(e *etree.Element) bool { return e.Tag == "group" || e.Tag == "resource_set" }

func members(s siblings) []childKey {
	return slices.DeleteFunc(slices.Clone(s.keys), func(k childKey) bool { return k.tag != tagMember && k.tag != "resource_ref" })
}

// replacements maps each removed member to the members that were added in its place.
func replacements(was, is siblings) map[childKey][]childKey {
	out, rest := map[childKey][]childKey{}, members(is)
	isNextNew := func() bool { return len(rest) > 0 && was.at[rest[0]] == nil }
	old := members(was)
	for i, k := range old {
		if is.at[k] != nil {
			rest = members(is)
			rest = rest[slices.Index(rest, k)+1:]
			continue
		}
		// If several adjacent members were removed, pair the removed members with the new members one to one, in
		// order. If there are more new members than removed ones, assign the surplus to the last removed member.
		isLast := i+1 == len(old) || is.at[old[i+1]] != nil
		for isNextNew() && (isLast || len(out[k]) == 0) {
			out[k], rest = append(out[k], rest[0]), rest[1:]
		}
	}
	return out
}

// mergeReplacements merges replacements of members in a group or resource set. A typical
// replacement is a renamed resource. The arguments was, is and here list the members before
// the change, after the change, and in the target document.
//
// If the change replaced a member, mergeReplacements gives that member its new ID in the
// target document, and updates the list "here" to match.
//
// The result describes the replacements that the other side made in the target document. It
// maps each old member to its replacement, or to the last replacement if there are several.
func (m *merger) mergeReplacements(now *etree.Element, was, is, here siblings) map[childKey]*etree.Element {
	if !hasOrderedMembers(now) {
		return nil
	}
	isReplaced := len(replacements(was, is))+len(replacements(was, here)) > 0
	old, wanted, present := members(was), members(is), members(here)
	if isReplaced && !slices.Equal(old, wanted) && !slices.Equal(old, present) && !slices.Equal(wanted, present) {
		m.recordConflict(now, "", false)
	}
	if slices.Equal(old, present) {
		return nil // The list is unmodified in the target document, so use the order from the change.
	}
	if !slices.Equal(was.commonKeys(here, here), here.commonKeys(was, was)) {
		// The target document has reordered the members, so a position no longer shows which member replaces which.
		return nil
	}
	theirs := map[childKey]*etree.Element{}
	for k, added := range replacements(was, here) {
		theirs[k] = here.at[added[len(added)-1]]
	}
	for k, added := range replacements(was, is) {
		if e := here.at[k]; e != nil && here.at[added[0]] == nil {
			document.Set(e, "id", added[0].name)
			here.at[k], here.at[added[0]], m.added[e] = nil, e, true
		}
	}
	return theirs
}

// precedence returns a function that reports whether the list s contains both a and b, with a before b.
func precedence(s siblings) func(a, b childKey) bool {
	place := map[childKey]int{}
	for i, k := range s.keys {
		place[k] = i + 1
	}
	return func(a, b childKey) bool { return place[a] > 0 && place[a] < place[b] }
}

// sortMembers sorts the members of a merged group or resource set. The two sides of the merge
// are the change and the target document. The order of each pair of members is decided as
// follows:
//
//   - If either side has swapped the two members, they stay swapped.
//   - Otherwise they keep the order that they have on a side that contains both.
//
// If no order satisfies all pairs, sortMembers records a conflict and moves nothing.
func (m *merger) sortMembers(now *etree.Element, was, is, here siblings) {
	if !hasOrderedMembers(now) {
		return
	}
	base, ours, theirs := precedence(was), precedence(is), precedence(here)
	mustPrecede := func(a, b childKey) bool {
		isSwapped := base(a, b) && (ours(b, a) || theirs(b, a))
		return !isSwapped && (ours(a, b) || theirs(a, b))
	}
	merged := childrenOf(now)
	rest, sorted := members(merged), slices.Clone(now.Child)
	for _, place := range members(merged) {
		next := slices.IndexFunc(rest, func(b childKey) bool {
			return !slices.ContainsFunc(rest, func(a childKey) bool { return mustPrecede(a, b) })
		})
		if next < 0 {
			m.recordConflict(now, "", false)
			return
		}
		sorted[merged.at[place].Index()] = merged.at[rest[next]]
		rest = slices.Delete(rest, next, next+1)
	}
	now.Child = sorted
	now.ReindexChildren()
}
