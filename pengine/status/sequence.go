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
	// SequenceAttr numbers the entries of one resource on one node in the order of their writing.
	SequenceAttr = "op-sequence"
	// RoleAttr is the role that an instance keeps through a reload.
	RoleAttr = "op-role"
	// StartedPrefix begins the names of the attributes with which the entry of a promotion or
	// demotion keeps the operation and the digests of the start that it has replaced.
	StartedPrefix = "started-"
)

// StartedAttrs are the attributes that are kept under [StartedPrefix].
var StartedAttrs = []string{
	"operation", "op-digest", "op-force-restart", "op-restart-digest", "op-secure-params", "op-secure-digest",
}

// StartedWith returns an entry that stands for the operation which gave a promoted or demoted
// instance its parameters, or nil if the entry does not say.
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

// compareSequence orders two entries of one node by their sequence numbers. The result is
// positive if a is newer.
func compareSequence(a, b *etree.Element) (order int, known bool) {
	sa, sb := intAttr(a, SequenceAttr, 0), intAttr(b, SequenceAttr, 0)
	return cmp.Compare(sa, sb), sa > 0 && sb > 0 && sa != sb
}

// compareTransitions orders two entries by the transitions that ordered them. That is possible
// for different transitions of one DC. The result is positive if a is newer.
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
