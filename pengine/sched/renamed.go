// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file handles a resource that is renamed while it runs. The scheduler sees a removed resource and a new one. Most
// agents identify a service by its parameters, so the probe of the new resource finds the service running, and the stop
// of the removed resource then ends it. Pacemaker leaves the service down until a monitor notices.
//
// Here, the removed resource stops only after that probe, which records the order. If the probe has found the service,
// the new resource is restarted, and so its dependents stop first.

// An agentOnNode identifies the services that one agent manages on one node.
type agentOnNode struct {
	agent string
	node  *node
}

// formerSelf returns a removed primitive that is active on a node with the same agent and parameters as r, or nil.
func (r *rsc) formerSelf(n *node) *rsc {
	removed := r.s.former.byDigest
	if len(removed) == 0 || r.Any(status.Removed|status.IsConnection) {
		return nil
	}
	if byDigest := removed[agentOnNode{r.Agent(), n}]; byDigest != nil {
		return byDigest[r.s.c.ProbeDigest(r.Resource, n)]
	}
	return nil
}

// probeOrder returns the order that a probe records if it may find the service of a removed primitive.
func probeOrder(removed *rsc) recordedOrder {
	return recordedOrder{taskMonitor, namedTask{removed.plainName(), taskStop}}
}

// renamedFrom returns the removed primitive whose service a probe of r has found on a node, or nil. A probe from before
// the removal proves nothing, because two resources can have the same parameters if their agent identifies a service by
// the resource's name.
func (r *rsc) renamedFrom(n *node) *rsc {
	if old := r.formerSelf(n); old != nil && r.activeOn(n) && slices.Contains(r.recordedOrders(n), probeOrder(old)) {
		return old
	}
	return nil
}

// restartIfRenamed restarts a primitive if it is the new name of a removed primitive that is about to stop on a node.
func (r *rsc) restartIfRenamed(n *node) {
	if old := r.renamedFrom(n); old != nil && old.Is(status.Managed) && r.Is(status.Managed) {
		r.forceRestart(taskStart, 0, n)
	}
}

// renameOrder returns the entry that an operation has to record about a rename, if any. A demotion or stop repeats
// the entry of the probe, which it overwrites.
func (a *action) renameOrder() (o recordedOrder, ok bool) {
	var old *rsc
	switch {
	case a.isProbe():
		old = a.rsc.formerSelf(a.node)
	case a.task == taskDemote, a.task == taskStop:
		old = a.rsc.renamedFrom(a.node)
	}
	if old == nil {
		return o, false
	}
	return probeOrder(old), true
}

// serializeRenames orders the demotions and stops of a service that has two names. An agent need not tolerate two
// operations at once, or the demotion of a stopped service. The new name goes first, so that a later plan knows that
// the service has to start again.
func (s *scheduler) serializeRenames() {
	for _, a := range s.actions {
		if a.task != taskStop || !a.rsc.isVariant(status.Primitive) || a.node == nil || !a.belongsInGraph() {
			continue
		}
		old := a.rsc.renamedFrom(a.node)
		if old == nil {
			continue
		}
		chain := slices.Concat(a.rsc.findTask(taskDemote, a.node, true), old.findTask(taskDemote, a.node, true),
			[]*action{a}, old.findTask(taskStop, a.node, true))
		chain = slices.DeleteFunc(chain, func(b *action) bool { return !b.belongsInGraph() })
		for i := 1; i < len(chain); i++ {
			s.holdUntilAll(chain[i-1:i], chain[i:i+1])
		}
	}
}

// orderAroundRenames puts the stop of a removed primitive after the probes, and before the starts, of the primitives
// on its node that may be the same service.
func (s *scheduler) orderAroundRenames() {
	for _, a := range s.actions {
		if !a.rsc.isVariant(status.Primitive) || a.node == nil || a.task != taskStart && !a.isProbe() || !a.belongsInGraph() {
			continue
		}
		old := a.rsc.formerSelf(a.node)
		if old == nil {
			continue
		}
		if stops := old.findTask(taskStop, a.node, true); a.isProbe() {
			s.holdUntilAll([]*action{a}, stops)
		} else {
			s.holdUntilAll(stops, []*action{a})
		}
	}
}
