// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// These attributes annotate history entries with facts that Pacemaker does not record. Read them
// with [Annotation].
const (
	// SequenceAttr numbers history entries in the order of writing. Each resource has a
	// separate sequence on each node.
	SequenceAttr = "op-sequence"
	// RoleAttr records the role that an instance had during a reload.
	RoleAttr = "op-role"
	// RecoveredAttr identifies a failure that was recovered before the operation began.
	RecoveredAttr = "op-recovered"
	// StartedPrefix is a prefix for attribute names. A promote or demote entry overwrites
	// the start entry. It keeps the start's operation name and digests in attributes with
	// this prefix.
	StartedPrefix = "started-"
	// runAttr identifies the operation that the annotations belong to. Its value is a
	// checksum of that operation's transition key.
	runAttr = "op-run"
)

// IsRunByQuorate reports whether the CIB comes from a cluster that Quorate runs. The scheduler
// applies its additional safety rules only to such a CIB, and decides like Pacemaker otherwise.
// The dc-version property is checked first, because it survives the loss of the status section.
func (c *Cluster) IsRunByQuorate() bool {
	if c.runByQuorate == nil {
		found := strings.Contains(c.Options.Text("dc-version"), "quorate") || hasSequence(c.statusXML)
		c.runByQuorate = &found
	}
	return *c.runByQuorate
}

func hasSequence(status *etree.Element) bool {
	for op := range document.All(status, "lrm_rsc_op") {
		if document.Get(op, SequenceAttr) != "" {
			return true
		}
	}
	return false
}

// BindAnnotations records which operation a history entry's annotations belong to, so that
// readers can detect stale annotations.
//
// Annotations can become stale because the CIB merges each new entry into the previous
// one. A writer that does not know about annotations, such as an older release, leaves
// those of the previous operation in the entry.
func BindAnnotations(op *etree.Element) {
	document.Set(op, runAttr, runChecksum(op))
}

// Annotation returns an annotation of a history entry. It returns "" if the annotation was left
// behind by an earlier operation.
func Annotation(op *etree.Element, name string) string {
	value := document.Get(op, name)
	if run := document.Get(op, runAttr); value != "" && run != "" && run != runChecksum(op) {
		return ""
	}
	return value
}

func runChecksum(op *etree.Element) string {
	sum := crc32.ChecksumIEEE([]byte(document.Get(op, "transition-key")))
	return strconv.FormatUint(uint64(sum), 16)
}

// StartedAttrs are the attributes that are preserved with [StartedPrefix].
var StartedAttrs = []string{
	"operation", "op-digest", "op-force-restart", "op-restart-digest", "op-secure-params", "op-secure-digest",
}

// StartedWith reconstructs the history entry that last set an instance's parameters. The
// data comes from op, which is a promote or demote entry. The result is nil if op lacks
// the data.
func StartedWith(op *etree.Element) *etree.Element {
	task := document.Get(op, "operation")
	if task != "promote" && task != "demote" || Annotation(op, StartedPrefix+"operation") == "" {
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

// CanceledByRoleChange reports whether the history has a promotion or demotion that is
// newer than the recurring operation op. The controller cancels recurring operations when
// the role changes, but keeps their history entries.
func CanceledByRoleChange(op *etree.Element, history []*etree.Element) bool {
	return slices.ContainsFunc(history, func(other *etree.Element) bool {
		task := document.Get(other, "operation")
		order, known := compareSequence(other, op)
		return (task == "promote" || task == "demote") && known && order > 0
	})
}

// compareSequence compares two history entries of one node by their sequence numbers. The
// result is positive if the first entry is newer.
func compareSequence(a, b *etree.Element) (order int, known bool) {
	sa, _ := strconv.Atoi(Annotation(a, SequenceAttr))
	sb, _ := strconv.Atoi(Annotation(b, SequenceAttr))
	return cmp.Compare(sa, sb), sa > 0 && sb > 0 && sa != sb
}

// compareTransitions compares two history entries by the transitions that initiated them.
// The order is known only for different transitions of the same DC. The result is positive
// if the first entry is newer.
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
