// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// onlyOp finds the one operation of a task in the history of a resource on a
// node, for a migration with its other node; done asks for success. Where there
// are several, as with recurring monitors, there is none that could be trusted.
func (c *Cluster) onlyOp(rsc, task, node, other string, done ExitCode) *etree.Element {
	var only *etree.Element
	for op := range document.Children(c.History(node, rsc), "lrm_rsc_op") {
		if document.Get(op, "operation") != task {
			continue
		}
		if other != "" && (task == "migrate_to" && document.Get(op, "migrate_target") != other ||
			task == "migrate_from" && document.Get(op, "migrate_source") != other) {
			continue
		}
		if only != nil {
			return nil
		}
		only = op
	}
	if only != nil && done >= 0 && (ExitCode(intAttr(only, "rc-code", 1)) != done || ExecStatus(intAttr(only, "op-status", 4)) != ExecDone) {
		return nil
	}
	return only
}

// unknownOn tells whether the node's history of the resource says nothing.
func (h *entry) unknownOn(node string) bool {
	for op := range document.Children(h.c.History(node, h.r.ID), "lrm_rsc_op") {
		if rc, has := document.Lookup(op, "rc-code"); has && rc != "193" {
			return false
		}
	}
	return true
}

func (h *entry) stoppedAfter(node string, op *etree.Element) bool {
	m := h.c.onlyOp(h.r.ID, "monitor", node, "", ExitNotRunning)
	return m != nil && NewerOp(m, op) > 0
}

// changedAfter tells whether anything but a monitor ran on the node after op.
func (h *entry) changedAfter(node string, op *etree.Element) bool {
	for o := range document.Children(h.c.History(node, h.r.ID), "lrm_rsc_op") {
		if o != op && changesState(o) && NewerOp(o, op) > 0 {
			return true
		}
	}
	return false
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

// migrationNodes gives both nodes of a migration; mine is the attribute that has
// to name the entry's node.
func (h *entry) migrationNodes(mine string) (source, target string, ok bool) {
	source, ok1 := document.Lookup(h.xml, "migrate_source")
	target, ok2 := document.Lookup(h.xml, "migrate_target")
	if !ok1 || !ok2 {
		h.c.errorf("ignoring resource history entry %s without migrate_source and migrate_target", h.id)
		return "", "", false
	}
	if !strings.EqualFold(document.Get(h.xml, mine), h.n.Name) {
		h.c.errorf("ignoring resource history entry %s because its %s is not %s", h.id, mine, h.n.Name)
		return "", "", false
	}
	return source, target, true
}

// secondHalf returns the migrate_from that belongs to the entry, a migrate_to, or nil. The
// target keeps the record of an earlier migration between the same nodes, which says nothing
// about this one.
func (h *entry) secondHalf(source, target string, done ExitCode) *etree.Element {
	from := h.c.onlyOp(h.r.ID, "migrate_from", target, source, done)
	if from == nil || h.changedAfter(source, h.xml) {
		return from
	}
	if order, known := compareTransitions(from, h.xml); known {
		if order < 0 {
			return nil
		}
		return from
	}
	if !h.recordedByUs() && NewerOp(from, h.xml) > 0 {
		return from
	}
	if sameTransition(from, h.xml) || !h.changedAfter(target, from) {
		return from
	}
	// The resource has left the target since it arrived, and the source has done nothing since
	// its migrate_to. Taking the migration for unfinished costs one more stop at worst.
	return nil
}

// targetActed reports whether the target has acted on the resource since the entry, a
// migrate_to, so that its own history shows whether the resource is active there.
func (h *entry) targetActed(source, target string, from *etree.Element) bool {
	if from == nil && !h.changedAfter(source, h.xml) && h.recordedByUs() {
		// The source still needs a stop, so a stop on the target costs nothing, and it is not
		// left out because of what the clocks of two nodes say.
		for op := range document.Children(h.c.History(target, h.r.ID), "lrm_rsc_op") {
			if order, known := compareTransitions(op, h.xml); known && order > 0 && changesState(op) {
				return true
			}
		}
		return false
	}
	return h.newerStateAfterMigrate(target, h.xml, from)
}

func (h *entry) recordedByUs() bool { return document.Get(h.xml, SequenceAttr) != "" }

func changesState(op *etree.Element) bool {
	switch document.Get(op, "operation") {
	case "start", "stop", "migrate_to", "migrate_from":
		return true
	}
	return false
}

// An arrival is an unfinished migration to a remote or guest node. Whether such a node is online
// is known only after the history of the source has been read.
type arrival struct {
	resource *Resource
	target   *Node
}

func (h *entry) isUnreadRemote(target *Node) bool {
	return target != nil && target.Remote && !target.unpacked && h.recordedByUs()
}

// stopArrivals stops resources on the remote nodes that they may have reached.
func (c *Cluster) stopArrivals() {
	for _, a := range c.arrivals {
		if a.target.Online || a.target.Unclean && !a.target.RemoteAbsent {
			c.intendStop(a.resource, a.target)
		}
	}
}

// migrateToPending notes that the resource may arrive at the target at any moment.
func (h *entry) migrateToPending() {
	target := h.c.FindNode(document.Get(h.xml, "migrate_target"))
	switch {
	case target == nil:
	case h.n.Unclean && h.isUnreadRemote(target):
		h.c.arrivals = append(h.c.arrivals, arrival{h.r, target})
	case h.n.Unclean:
		h.c.intendStop(h.r, target)
	case h.n.Online:
		target.MigrationPending = true
	}
}

// migrateToSuccess judges a migration whose first half went well.
func (h *entry) migrateToSuccess() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	c, r := h.c, h.r
	sourceNewer := h.changedAfter(source, h.xml)
	rc, status := ExitOK, ExecPending
	from := h.secondHalf(source, target, -1)
	if from != nil {
		if sourceNewer {
			return
		}
		rc, status = ExitCode(intAttr(from, "rc-code", 0)), ExecStatus(intAttr(from, "op-status", -1))
	}
	targetNewer := h.targetActed(source, target, from)
	if sourceNewer && targetNewer || from == nil && h.overtaken(source, target, targetNewer) {
		return
	}
	if rc == ExitOK && status == ExecDone {
		r.Role = RoleStopped
		r.DanglingMigrations = append([]*Node{h.n}, r.DanglingMigrations...)
		return
	}
	r.Role = RoleStarted
	t := c.FindNode(target)
	if !targetNewer && h.isUnreadRemote(t) {
		c.arrivals = append(c.arrivals, arrival{r, t})
	}
	activeOnTarget := !targetNewer && t != nil && t.Online
	if status != ExecPending {
		if activeOnTarget {
			c.addRunning(r, t, true)
		} else {
			r.Set(Failed | StopIfFailed)
			r.Clear(Migratable)
		}
		return
	}
	if t != nil && t.Online && h.unknownOn(target) {
		return
	}
	if activeOnTarget {
		c.addRunning(r, t, false)
		r.HandedFrom, r.HandedTo = h.n, t
		if h.n.Online {
			r.MigrationTarget, r.MigrationSource = t, h.n
		}
	} else if !sourceNewer {
		r.Set(Failed | StopIfFailed)
		r.Clear(Migratable)
	}
}

func (h *entry) migrateToFailure() {
	source, target, ok := h.migrationNodes("migrate_source")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	from := h.secondHalf(source, target, ExitOK)
	if !h.unknownOn(target) && !h.targetActed(source, target, from) {
		if t := h.c.FindNode(target); t != nil && t.Online {
			h.c.addRunning(r, t, false)
		} else if h.isUnreadRemote(t) {
			h.c.arrivals = append(h.c.arrivals, arrival{r, t})
		}
	} else if !h.changedAfter(source, h.xml) {
		r.DanglingMigrations = append([]*Node{h.n}, r.DanglingMigrations...)
	}
}

func (h *entry) migrateFromFailure() {
	source, target, ok := h.migrationNodes("migrate_target")
	if !ok {
		return
	}
	r := h.r
	r.Role = RoleStarted
	to := h.c.onlyOp(r.ID, "migrate_to", source, target, ExitOK)
	if !h.unknownOn(source) && !h.newerStateAfterMigrate(source, to, h.xml) {
		if s := h.c.FindNode(source); s != nil && s.Online {
			h.c.addRunning(r, s, true)
		}
	}
}

// announced reports whether the history of the source has the resource be active at the
// target, for a migrate_from.
func (h *entry) announced() bool {
	source := h.c.FindNode(document.Get(h.xml, "migrate_source"))
	if source == nil || !source.Online || !h.n.Online {
		return false
	}
	to := h.c.onlyOp(h.r.ID, "migrate_to", source.Name, h.n.Name, ExitOK)
	return to != nil && !h.changedAfter(source.Name, to) && !h.unknownOn(h.n.Name)
}

// overtaken reports whether both nodes have gone on since a migrate_to that has no second
// half. Times alone do not tell: they are whole seconds of two clocks. A migration that seems
// unfinished has its resource restarted by each transition.
func (h *entry) overtaken(source, target string, targetNewer bool) bool {
	last := func(node string) (*etree.Element, graph.Key) {
		op := document.ChildWith(h.c.History(node, h.r.ID), "lrm_rsc_op", "id", h.r.ID+"_last_0")
		key, _ := graph.ParseKey(document.Get(op, "transition-key"))
		return op, key
	}
	here, hereBy := last(source)
	there, thereBy := last(target)
	by, err := graph.ParseKey(document.Get(h.xml, "transition-key"))
	switch {
	case err != nil || here == nil || there == nil || NewerOp(here, h.xml) <= 0:
		return false
	case targetNewer || document.Get(there, "operation") == "start": // that cannot be from before it ran here
		return true
	case thereBy.UUID == by.UUID:
		return thereBy.TransitionID > by.TransitionID
	}
	return thereBy.UUID == hereBy.UUID // of a later DC
}
