// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/transition/graph"
)

// This file looks up and orders the entries of an operation history.

// entry holds the parsed form of one lrm_rsc_op element from a resource's operation history.
type entry struct {
	c          *Cluster
	r          *Resource
	n          *Node
	xml        *etree.Element
	id, key    string
	task       string
	intervalMS uint
	callID     int
	target     ExitCode
	exit       ExitCode
	status     ExecStatus
}

// TargetRC returns the expected exit code of a history entry, or -1 if it is unknown.
func TargetRC(op *etree.Element) int {
	k, err := graph.ParseKey(document.Get(op, "transition-key"))
	if err != nil {
		return -1
	}
	return k.TargetRC
}

// ExitCodeOf returns the exit code of a history entry, or [outcome.NoExitCode] if it has none.
func ExitCodeOf(op *etree.Element) ExitCode {
	return ExitCode(intAttr(op, "rc-code", int(outcome.NoExitCode)))
}

// SortOps sorts history entries from oldest to newest.
func SortOps(ops []*etree.Element) {
	MergeSort(ops, NewerOp)
}

// NewerOp compares two history entries by age. The result is positive if a is newer.
func NewerOp(a, b *etree.Element) int {
	sameNode := strings.EqualFold(document.Get(a, "on_node"), document.Get(b, "on_node"))
	if sameNode && document.ID(a) == document.ID(b) {
		return 0
	}
	ca, cb := intAttr(a, "call-id", -1), intAttr(b, "call-id", -1)
	switch {
	case ca == -1 && cb == -1:
		return 0
	case sameNode && ca >= 0 && ca < cb:
		return -1
	case sameNode && cb >= 0 && ca > cb:
		return 1
	case ca >= 0 && cb >= 0 && (!sameNode || ca == cb):
		// All results of a recurring operation have the same call ID.
		if order, known := compareSequence(a, b); known && sameNode {
			return order
		}
		if order, known := compareTransitions(a, b); known && !sameNode {
			return order
		}
		ta, tb := int64(intAttr(a, "last-rc-change", -1)), int64(intAttr(b, "last-rc-change", -1))
		if ta >= 0 && ta < tb {
			return -1
		} else if tb >= 0 && ta > tb {
			return 1
		}
		return 0
	}
	ma, err1 := graph.ParseMagic(document.Get(a, "transition-magic"))
	mb, err2 := graph.ParseMagic(document.Get(b, "transition-magic"))
	if err1 != nil || err2 != nil {
		return 0
	}
	ia, ib := ma.Key.TransitionID, mb.Key.TransitionID
	switch {
	case !strings.EqualFold(ma.Key.UUID, mb.Key.UUID) || ia == ib:
		if cb == -1 {
			return -1
		}
		return 1
	case ia >= 0 && ia < ib || ib == -1:
		return -1
	}
	return 1
}

// LastOp returns the entry of the last one-shot operation in an lrm_resource element, or nil.
func LastOp(history *etree.Element) *etree.Element {
	var last *etree.Element
	id := document.ID(history)
	for op := range document.Children(history, "lrm_rsc_op") {
		switch strings.TrimPrefix(document.ID(op), id) {
		case "_last_0", "_migrate_to_0", "_migrate_from_0":
			last = NewestOp(last, op)
		}
	}
	return last
}

// NewestOp returns the newest of the given history entries, which must all come from one node. Nil entries are
// ignored. The newest entry is the one with the highest call ID. A pending entry has no call ID, and counts as
// newer than all others.
func NewestOp(ops ...*etree.Element) (last *etree.Element) {
	latest := 0
	for _, op := range ops {
		call := intAttr(op, "call-id", 0)
		if call < 0 {
			return op
		}
		if op != nil && call >= latest {
			last, latest = op, call
		}
	}
	return last
}

// findLastStartAndStop searches a sorted operation history. It returns the index of the entry that
// last activated the resource, and the index of the last stop whose agent has returned. That stop may have
// failed. An index is -1 if there is no such entry.
func findLastStartAndStop(ops []*etree.Element) (start, stop int) {
	start, stop = -1, -1
	monitor, role := -1, -1
	for i, op := range ops {
		task := document.Get(op, "operation")
		switch {
		case task == "stop" && document.Get(op, "op-status") == "0":
			stop = i
		case task == "start" || task == "migrate_from":
			start = i
		case monitor <= stop && task == "monitor":
			if ExitCodeOf(op).ShowsWorking() {
				monitor = i
			}
		case task == "promote" || task == "demote":
			role = i
		}
	}
	if start == -1 {
		start = role
		if start == -1 {
			start = monitor
		}
	}
	return start, stop
}

// SortedHistory returns the entries of an lrm_resource element from oldest to newest. It also
// returns the index of the entry that last activated the resource, and the index of the last
// stop whose agent has returned, even with an error. An index is -1 if there is no such entry.
func SortedHistory(e *etree.Element) (ops []*etree.Element, start, stop int) {
	ops = historyEntries(e)
	SortOps(ops)
	start, stop = findLastStartAndStop(ops)
	return ops, start, stop
}

// historyEntries returns the entries of an lrm_resource element in reverse document order.
func historyEntries(e *etree.Element) []*etree.Element {
	if e == nil || len(e.Child) == 0 {
		return nil
	}
	ops := make([]*etree.Element, 0, len(e.Child))
	for op := range document.Children(e, "lrm_rsc_op") {
		ops = append(ops, op)
	}
	slices.Reverse(ops)
	return ops
}

// HistoryInterval returns the interval of a history entry in milliseconds.
func HistoryInterval(op *etree.Element) uint { return uintAttr(op, "interval") }

// historyID returns the ID under which the nodes record the entry's resource. For an instance of
// an anonymous clone, that ID has no instance number.
func (h *entry) historyID() string { return document.ID(h.xml.Parent()) }

func (h *entry) isRecordedByQuorate() bool { return document.Get(h.xml, SequenceAttr) != "" }

// findUniqueOp returns the history entry for a task of a resource on a node. It returns nil if several entries
// match, as can happen for recurring monitors, because there is no way to tell which entry is reliable.
//
// Two arguments can narrow the search. If the argument peer is not empty, only migrations to or from the node with
// that name match. If the argument wantExit is not negative, the operation must have completed with that exit
// code.
func (c *Cluster) findUniqueOp(rsc, task, node, peer string, wantExit ExitCode) *etree.Element {
	var only *etree.Element
	for op := range document.Children(c.History(node, rsc), "lrm_rsc_op") {
		if document.Get(op, "operation") != task {
			continue
		}
		if peer != "" && (task == "migrate_to" && document.Get(op, "migrate_target") != peer ||
			task == "migrate_from" && document.Get(op, "migrate_source") != peer) {
			continue
		}
		if only != nil {
			return nil
		}
		only = op
	}
	if only != nil && wantExit >= 0 &&
		(ExitCode(intAttr(only, "rc-code", 1)) != wantExit || ExecStatus(intAttr(only, "op-status", 4)) != ExecDone) {
		return nil
	}
	return only
}

// isUnknownOn reports whether the resource has no completed operation in the node's history.
func (h *entry) isUnknownOn(node string) bool {
	for op := range document.Children(h.c.History(node, h.historyID()), "lrm_rsc_op") {
		if rc, has := document.Lookup(op, "rc-code"); has && rc != "193" {
			return false
		}
	}
	return true
}
