// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// This file compares the histories of a migration's two nodes, to find out which entries are newer than the migration.

func (h *entry) stoppedAfter(node string, op *etree.Element) bool {
	m := h.c.findUniqueOp(h.historyID(), "monitor", node, "", ExitNotRunning)
	return m != nil && NewerOp(m, op) > 0
}

// changedAfter reports whether the resource's history on a node has a start, stop or migration that
// is newer than the history entry op.
func (h *entry) changedAfter(node string, op *etree.Element) bool {
	for o := range document.Children(h.c.History(node, h.historyID()), "lrm_rsc_op") {
		if o != op && changesState(o) && NewerOp(o, op) > 0 {
			return true
		}
	}
	return false
}

// hasChangeAfter reports whether the history that contains op has a start, stop or migration that is newer than
// op. The except argument is an entry to ignore, and may be nil.
func hasChangeAfter(op, except *etree.Element) bool {
	return slices.ContainsFunc(historyEntries(op.Parent()), func(o *etree.Element) bool {
		return o != op && o != except && changesState(o) && (isPendingEntry(o) || NewerOp(o, op) > 0)
	})
}

func (h *entry) newerStateAfterMigrate(node string, to, from *etree.Element) bool {
	op := from
	if op == nil {
		op = to
	}
	if op != to && to != nil && strings.EqualFold(node, document.Get(op, "migrate_source")) {
		op = to
	}
	return op != nil && (h.changedAfter(node, op) || h.stoppedAfter(node, op))
}

// findMigrateFrom returns the migrate_from history entry that matches this migrate_to entry, or nil if there is none.
// Two entries match if they belong to the same migration. The target may still have a migrate_from entry from an
// earlier migration between the same nodes. Such an entry is ignored.
//
// A migrate_from entry normally records the transition key of the matching migrate_to. If that key is missing, the
// function pairs the entries by their order, which can depend on the clocks of the two nodes.
func (h *entry) findMigrateFrom(source, target string, done ExitCode) *etree.Element {
	from := h.c.findUniqueOp(h.historyID(), "migrate_from", target, source, done)
	if belongs, known := BelongsToMigration(from, document.Get(h.xml, "transition-key")); known {
		if !belongs {
			return nil
		}
		return from
	}
	if from == nil || h.followsMigration(target, from) {
		return nil
	}
	if h.changedAfter(source, h.xml) {
		return from
	}
	if order, known := compareTransitions(from, h.xml); known {
		if order < 0 {
			return nil
		}
		return from
	}
	if !h.isRecordedByQuorate() && NewerOp(from, h.xml) > 0 {
		return from
	}
	if sameTransition(from, h.xml) || !h.changedAfter(target, from) {
		return from
	}
	// The migrate_from probably belongs to an earlier migration, for two reasons. The target's history shows that the
	// resource left the target after the migrate_from. The source's history shows no start, stop or migration after the
	// migrate_to. Treat the current migration as unfinished. At worst, this causes one extra stop.
	return nil
}

// followsMigration reports whether this migrate_to is newer than the given migrate_from entry. If so, the
// migrate_from belongs to an earlier migration.
//
// If different DCs initiated the two operations, the entries are compared by timestamp. The clocks of the two
// nodes can differ, so a later timestamp on the migrate_to is not enough. The target must also have started,
// stopped or migrated the resource after the migrate_from. For compatibility, the result is always false for an
// entry that comes from Pacemaker.
func (h *entry) followsMigration(target string, from *etree.Element) bool {
	if !h.isRecordedByQuorate() || sameTransition(from, h.xml) || NewerOp(from, h.xml) >= 0 {
		return false
	}
	_, known := compareTransitions(from, h.xml)
	return known || h.changedAfter(target, from)
}

// hasTargetActed reports whether the migration's target node has run an operation on the resource
// after this migrate_to. In that case, the target's own history shows whether the resource is
// active there.
func (h *entry) hasTargetActed(source, target string, from *etree.Element) bool {
	if from == nil && !h.changedAfter(source, h.xml) && h.isRecordedByQuorate() {
		// Compare the entries by their transitions, not by their timestamps, which come from
		// the clocks of two different nodes. If the transitions do not reveal the order,
		// assume that the target has run no newer operation. At worst, that causes an extra
		// stop on the target. The resource has to be stopped on the source in any case.
		for op := range document.Children(h.c.History(target, h.historyID()), "lrm_rsc_op") {
			if order, known := compareTransitions(op, h.xml); known && order > 0 && changesState(op) {
				return true
			}
		}
		return false
	}
	return h.newerStateAfterMigrate(target, h.xml, from)
}

// changesState reports whether an entry is a start, stop or migration. A promotion or demotion counts as a start,
// because its entry has overwritten the start's entry. For compatibility, a promotion or demotion that Pacemaker
// recorded is ignored.
func changesState(op *etree.Element) bool {
	switch document.Get(op, "operation") {
	case "start", "stop", "migrate_to", "migrate_from":
		return true
	case "promote", "demote":
		return document.Get(op, SequenceAttr) != ""
	}
	return false
}

// isLatest reports whether the resource's history on the node has no newer entry of any kind.
func (h *entry) isLatest() bool {
	for op := range document.Children(h.xml.Parent(), "lrm_rsc_op") {
		if NewerOp(op, h.xml) > 0 {
			return false
		}
	}
	return true
}

// MayStillMigrate reports whether a failed migrate_to could still move the resource to the target node. The agent
// or a hypervisor might continue the migration after the failure. This risk ends when a later operation on the
// source node reveals whether the resource is running there. A pending or failed stop reveals nothing, so it does
// not end the risk. The migrate_to entry may be nil.
//
// The history argument is the <lrm_resource> element that contains the entry. It must be passed explicitly, because
// parent pointers are unreliable in the controller's CIB (see [document.Draft]).
func MayStillMigrate(history, to *etree.Element) bool {
	if to == nil || ExitCode(intAttr(to, "rc-code", 1)) == ExitOK {
		return false
	}
	return !slices.ContainsFunc(historyEntries(history), func(op *etree.Element) bool {
		return endsMigration(op) && (isPendingEntry(op) || NewerOp(op, to) > 0)
	})
}

// endsMigration reports whether a history entry proves that an earlier migration is over. The entry comes from the
// source node of that migration.
func endsMigration(op *etree.Element) bool {
	rc := ExitCode(intAttr(op, "rc-code", 1))
	switch document.Get(op, "operation") {
	case "start", "migrate_from", "promote", "demote":
		return true
	case "stop":
		return rc == ExitOK
	case "monitor":
		return rc.ShowsRunning() || rc == ExitNotRunning
	}
	return false
}

// isImpliedBySource reports whether this migrate_from entry is redundant. It is redundant if the source node's history
// already shows that the resource is active on the target.
func (h *entry) isImpliedBySource() bool {
	source := h.c.FindNode(document.Get(h.xml, "migrate_source"))
	if source == nil || !source.Online || !h.n.Online {
		return false
	}
	to := h.c.findUniqueOp(h.historyID(), "migrate_to", source.Name, h.n.Name, ExitOK)
	return to != nil && !h.changedAfter(source.Name, to) && !h.isUnknownOn(h.n.Name)
}

// isMigrationObsolete reports whether both the source and the target of an unfinished migration have run newer
// operations than the migrate_to. Such a migration is obsolete. If it were treated as still in progress, the
// resource would be restarted in every transition.
//
// The function does not compare the timestamps of the two nodes, because they come from different clocks and have
// a resolution of only one second.
func (h *entry) isMigrationObsolete(source, target string, targetNewer bool) bool {
	last := func(node string) (*etree.Element, graph.Key) {
		op := document.ChildWith(h.c.History(node, h.historyID()), "lrm_rsc_op", "id", h.historyID()+"_last_0")
		key, _ := graph.ParseKey(document.Get(op, "transition-key"))
		return op, key
	}
	here, hereBy := last(source)
	there, thereBy := last(target)
	by, err := graph.ParseKey(document.Get(h.xml, "transition-key"))
	switch {
	case err != nil || here == nil || there == nil || NewerOp(here, h.xml) <= 0:
		return false
	case targetNewer || document.Get(there, "operation") == "start":
		// A start on the migration's target can only have happened after the resource stopped
		// on the source.
		return true
	case h.isRecordedByQuorate() && document.Get(there, "operation") == "monitor" && ExitCodeOf(there).ShowsRunning():
		// The probe found the resource running on the target, so the probe must have run
		// after the migration.
		return true
	case thereBy.UUID == by.UUID:
		return thereBy.TransitionID > by.TransitionID
	}
	return thereBy.UUID == hereBy.UUID // true if one DC, which took over later, initiated both operations
}

// isKnownOnlyFromProbe reports whether a history shows a resource as running, but has no start, stop or migration.
func isKnownOnlyFromProbe(history *etree.Element) bool {
	ops := historyEntries(history)
	isRunning := func(op *etree.Element) bool { return ExitCodeOf(op).ShowsRunning() }
	return slices.ContainsFunc(ops, isRunning) && !slices.ContainsFunc(ops, changesState)
}
