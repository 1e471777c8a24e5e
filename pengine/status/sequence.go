// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"cmp"
	"hash/crc32"
	"iter"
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
	// SequenceAttr holds a history entry's sequence number, which shows the order in which entries
	// were written. Each resource has a separate sequence on each node.
	SequenceAttr = "op-sequence"
	// RoleAttr records the role that a clone instance might have had during an operation. The attribute is needed
	// for operations whose result does not reveal the role. These are a reload, a simulated failure, a failed
	// probe, and a pending or failed stop. The absence of the attribute can prove that the instance was not
	// promoted; see [entry.beganUnpromoted].
	RoleAttr = "op-role"
	// RecoveredAttr holds the ID of a failure. It shows that the resource had already recovered from that failure
	// when the entry's operation began.
	//
	// The attribute has a second use in the failure entry of a canceled monitor. There, it can hold the ID of the
	// monitor's own failure, which shows that the monitor succeeded again before it was canceled.
	RecoveredAttr = "op-recovered"
	// canceledAttr is set in a monitor's failure entry once the monitor has been canceled. The value is the ID of
	// the failure that the entry records.
	canceledAttr = "op-canceled"
	// StartedPrefix marks the attributes that preserve data about a resource's start. A promotion
	// or demotion overwrites the start's history entry. The new entry therefore keeps the start's
	// operation name and digests in attributes with this prefix.
	StartedPrefix = "started-"
	// runAttr ties a history entry's annotations, such as [SequenceAttr], to the operation that they describe. It holds
	// a checksum of that operation's transition key.
	runAttr = "op-run"
)

// PromotingAttr marks the lrm_resource element of an instance whose promotion is in progress. When the controller
// replans, it hides running promotions from the scheduler's input, and sets this attribute instead. The attribute never
// appears in the live CIB.
const PromotingAttr = "promoting"

// RecoveringAttr is an attribute of the status section that the controller adds to the scheduler's input. It lists
// the failed resources whose recovery is still in progress. Their failures do not expire yet.
const RecoveringAttr = "recovering"

// IsRunByQuorate reports whether the CIB comes from a Quorate cluster rather than from Pacemaker. The
// scheduler applies Quorate's additional safety rules only to such a CIB. For any other CIB, it makes
// the same decisions as Pacemaker.
//
// A Quorate CIB is recognized by its dc-version property, which survives the loss of the status
// section, or else by the sequence numbers in its history.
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

// BindAnnotations ties the annotations of a history entry, such as [SequenceAttr], to the entry's
// operation. Readers can then detect stale annotations.
//
// Annotations can become stale because the CIB merges each new history entry into the previous entry. If a
// program that knows no annotations writes an entry, those of the previous operation remain in that entry.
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

// StartedAttrs lists the attributes that are preserved when the history entry of a start is overwritten. The entry of a
// promotion, of a demotion, or of the probe after a refresh gets a copy of each attribute. The names of the copies
// begin with [StartedPrefix].
var StartedAttrs = []string{
	"operation", "op-digest", "op-force-restart", "op-restart-digest", "op-secure-params", "op-secure-digest",
}

// StartedWith reconstructs the history entry that was overwritten by the entry op. The argument op must be the
// entry of a promotion, of a demotion, or of the probe after a refresh. The overwritten entry usually belongs to a
// start, and records the parameters with which the instance is running. The result is nil if op has no
// [StartedPrefix] attributes.
func StartedWith(op *etree.Element) *etree.Element {
	task := document.Get(op, "operation")
	if !KeepsParameters(task) && task != "monitor" || Annotation(op, StartedPrefix+"operation") == "" {
		return nil
	}
	start := document.Clone(op)
	for _, name := range StartedAttrs {
		document.Unset(start, name)
		if v := document.Get(op, StartedPrefix+name); v != "" {
			document.Set(start, name, v)
		}
	}
	if document.Get(start, "op-restart-digest") != "" {
		// Set op-force-restart even if it is empty. An empty list means that no parameter change needs a restart,
		// whereas a missing list means that every change does.
		document.Set(start, "op-force-restart", document.Get(start, "op-force-restart"))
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

// WasSeenPromotedAfter reports whether a recurring monitor has found a clone instance in the promoted role after
// the given entry was written. If an administrator promotes the instance by hand, such a monitor result is the
// only evidence of the promotion. The history argument yields all entries of the instance on one node.
func WasSeenPromotedAfter(entry *etree.Element, history iter.Seq[*etree.Element]) bool {
	for op := range history {
		order, _ := compareSequence(op, entry)
		if order > 0 && HistoryInterval(op) > 0 && ExitCode(intAttr(op, "rc-code", 0)).ShowsPromoted() {
			return true
		}
	}
	return false
}

// compareTransitions orders two history entries by the transitions that initiated them. The first
// result is positive if the first entry is newer. The order is known only if the entries come from
// two different transitions of the same DC.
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

// KeepsParameters reports whether an action overwrites the start's history entry but leaves the resource's parameters
// unchanged. The resource then still runs with the parameters of its start. The history entry of such an action
// therefore keeps the digests of the start; see [StartedWith].
func KeepsParameters(action string) bool {
	return action == "promote" || action == "demote" || action == "asyncmon"
}
