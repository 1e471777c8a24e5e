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

// indexOf converts a position that ignores the unseen children of parent to an index among all children.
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

// checkNeighbors returns an error if the element e would become a member of a group or resource set next to an unseen
// member. The patchset does not say which of the two must start first. The argument at is the result of [indexOf].
func checkNeighbors(parent *etree.Element, at int, e *etree.Element, unseen map[etree.Token]bool) error {
	if len(unseen) == 0 || !document.IsMember(parent, e) {
		return nil
	}
	at = insertionIndex(parent, at)
	// Other children, such as meta_attributes, can lie between two members that are neighbors.
	before := slices.Clone(parent.Child[:at])
	slices.Reverse(before)
	for _, side := range [][]etree.Token{before, parent.Child[at:]} {
		if i := slices.IndexFunc(side, func(t etree.Token) bool { return document.IsMember(parent, t) }); i >= 0 && unseen[side[i]] {
			return unseenMemberError(parent, e)
		}
	}
	return nil
}

// checkMove is like [checkNeighbors], for an element that has just been removed from the index "from". It also returns
// an error if a member would pass an unseen member. A patchset can express a swap as a move of either element, so its
// author might not have meant to move this one.
func checkMove(parent *etree.Element, from, to int, e *etree.Element, unseen map[etree.Token]bool) error {
	to = insertionIndex(parent, to)
	isUnseenMember := func(t etree.Token) bool { return unseen[t] && document.IsMember(parent, t) }
	if len(unseen) > 0 && document.IsMember(parent, e) && slices.ContainsFunc(parent.Child[min(from, to):max(from, to)], isUnseenMember) {
		return unseenMemberError(parent, e)
	}
	return checkNeighbors(parent, to, e, unseen)
}

func unseenMemberError(parent, e *etree.Element) error {
	return fmt.Errorf("%w: the place of %s in %s depends on a member that you cannot read; ask an administrator to make this change",
		ErrMismatch, document.ID(e), document.ID(parent))
}
