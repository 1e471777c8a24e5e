// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// This file interprets the positions in a patchset whose author could not see the whole document. See [ApplyAround].

// indexOf converts a position in a patchset to an index into parent's children. The two can
// differ because the position ignores the children that the patchset's author could not
// see.
func indexOf(parent *etree.Element, position int, unseen map[etree.Token]bool) int {
	if parent == nil || len(unseen) == 0 {
		return position
	}
	for i := 0; i <= position && i < len(parent.Child) && position < len(parent.Child); i++ {
		if unseen[parent.Child[i]] {
			position++
		}
	}
	return position
}

// checkNeighbors checks the insertion of e into a group or resource set. It returns an error if e would be next to a
// hidden member, that is, a member that the patchset's author could not see. The start order would be ambiguous,
// because the patchset cannot say whether e belongs before or after the hidden member. The argument at is the result of
// [indexOf].
func checkNeighbors(parent *etree.Element, at int, e *etree.Element, unseen map[etree.Token]bool) error {
	if len(unseen) == 0 || !document.IsMember(parent, e) {
		return nil
	}
	at = insertionIndex(parent, at)
	// Find the nearest member on each side. Skip children that are not members, such as
	// meta_attributes.
	before := slices.Clone(parent.Child[:at])
	slices.Reverse(before)
	for _, side := range [][]etree.Token{before, parent.Child[at:]} {
		if i := slices.IndexFunc(side, func(t etree.Token) bool { return document.IsMember(parent, t) }); i >= 0 && unseen[side[i]] {
			return unseenMemberError(parent, e)
		}
	}
	return nil
}

// checkMove is like [checkNeighbors], but for an element that is being moved. The caller has
// already removed the element from the index "from".
//
// checkMove also returns an error if the move would take a member past a member that the patchset's author could not
// see. The author's intent is unclear in that case. For example, suppose that the author swaps a and b, which have a
// hidden member between them. The patchset could express the swap by moving a or by moving b. The hidden member would
// start first in one case and last in the other.
func checkMove(parent *etree.Element, from, to int, e *etree.Element, unseen map[etree.Token]bool) error {
	to = insertionIndex(parent, to)
	isUnseenMember := func(t etree.Token) bool { return unseen[t] && document.IsMember(parent, t) }
	if len(unseen) > 0 && document.IsMember(parent, e) && slices.ContainsFunc(parent.Child[min(from, to):max(from, to)], isUnseenMember) {
		return unseenMemberError(parent, e)
	}
	return checkNeighbors(parent, to, e, unseen)
}

func unseenMemberError(parent, e *etree.Element) error {
	return fmt.Errorf("%w: the position of %s in %s depends on another member, which you are not allowed to read; "+
		"ask an administrator to make this change",
		ErrMismatch, document.ID(e), document.ID(parent))
}
