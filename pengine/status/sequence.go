// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// Attributes of history entries that Pacemaker does not write.
const (
	// SequenceAttr numbers the entries of one resource on one node in the order in which they were
	// written.
	SequenceAttr = "op-sequence"
	// RoleAttr records the role that an instance had during a reload.
	RoleAttr = "op-role"
	// StartedPrefix is the prefix of the attributes in which a promote or demote entry preserves
	// the operation name and digests of the start entry that it replaced.
	StartedPrefix = "started-"
)

// StartedAttrs are the attributes that are preserved with [StartedPrefix].
var StartedAttrs = []string{
	"operation", "op-digest", "op-force-restart", "op-restart-digest", "op-secure-params", "op-secure-digest",
}

// StartedWith reconstructs, from a promote or demote entry, the entry of the operation that last
// set the instance's parameters. It returns nil if op does not have that information.
func StartedWith(op *etree.Element) *etree.Element {
	task := document.Get(op, "operation")
	if task != "promote" && task != "demote" || document.Get(op, StartedPrefix+"operation") == "" {
		return nil
	}
	start := document.Clone(op)
	for _, name := range StartedAttrs {
		document.Unset(start, name)
		if v := document.Get(op, StartedPrefix+name); v != "" {
			document.Set(start, name, v)
		}
	}
	return start
}

// compareSequence compares two entries of one node by their sequence numbers. The result is
// positive if a is newer.
func compareSequence(a, b *etree.Element) (order int, known bool) {
	sa, sb := intAttr(a, SequenceAttr, 0), intAttr(b, SequenceAttr, 0)
	return cmp.Compare(sa, sb), sa > 0 && sb > 0 && sa != sb
}

// compareTransitions compares two entries by the transitions that initiated them. The order is
// known only for different transitions of the same DC. The result is positive if a is newer.
func compareTransitions(a, b *etree.Element) (order int, known bool) {
	ta, tb, sameDC := transitions(a, b)
	return cmp.Compare(ta, tb), sameDC && ta != tb && ta >= 0 && tb >= 0
}

func sameTransition(a, b *etree.Element) bool {
	ta, tb, sameDC := transitions(a, b)
	return sameDC && ta == tb
}

func transitions(a, b *etree.Element) (ta, tb int, sameDC bool) {
	ka, errA := graph.ParseKey(document.Get(a, "transition-key"))
	kb, errB := graph.ParseKey(document.Get(b, "transition-key"))
	sameDC = errA == nil && errB == nil && ka.UUID == kb.UUID
	return ka.TransitionID, kb.TransitionID, sameDC
}
