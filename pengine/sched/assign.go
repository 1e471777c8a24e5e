// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"github.com/quorate/quorate/pengine/status"
)

// assignResources assigns each resource to a node.
func (s *scheduler) assignResources() {
	if s.c.Options.Placement != "default" {
		s.sortResources()
	}
	s.showCapacities("Original")
	if s.c.HaveRemoteNodes {
		for _, r := range s.rscs {
			if r.Is(status.IsConnection) {
				r.v.assign(r.MigrationTarget, true)
			}
		}
	}
	for _, r := range s.rscs {
		if !r.Is(status.IsConnection) {
			r.v.assign(nil, true)
		}
	}
	s.showCapacities("Remaining")
}

// assignBestNode assigns the resource to its best allowed node.
func (r *rsc) assignBestNode(prefer *node, stopIfFail bool) {
	if free := r.banUndersizedNodes(); prefer == nil {
		prefer = free
	}
	if !r.has(unassigned) {
		return
	}
	r.applyHold()
	current := r.CurrentNode()
	best := r.s.bestPlace(r.allowed, current)
	var chosen *nodeScore
	if prefer != nil && best != nil {
		chosen = r.allowed.get(prefer)
		if chosen != nil && (chosen.score < best.score || !chosen.isUsable()) {
			chosen = nil
		}
	}
	if chosen == nil && best != nil {
		chosen = best
		uniqueClone := r.parent.isVariant(status.Clone) && r.parent.Is(status.Unique)
		if !uniqueClone && chosen.score > 0 && isAvailable(chosen.node) && current != nil && isAvailable(current) &&
			current.Base >= 0 {
			if a := r.allowed.get(current); a != nil && a.score == best.score {
				chosen = a
			}
		}
	}
	r.assignNode(chosen, false, stopIfFail)
}

// bestPlace returns the entry of a table that [scheduler.sortPlaces] would put first, or nil if the table is empty.
func (s *scheduler) bestPlace(t scoreTable, preferred *node) *nodeScore {
	if s.c.Options.Placement == "balanced" {
		// The comparison of capacities is not transitive, so only a complete sort makes the same choice as Pacemaker.
		list := t.list()
		if len(list) == 0 {
			return nil
		}
		s.sortPlaces(list, preferred)
		return list[0]
	}
	var best *nodeScore
	for _, a := range t {
		if a == nil || a.score <= -infinity && best.isUsable() {
			continue
		}
		if best == nil || s.compareNodes(a, best, preferred) < 0 {
			best = a
		}
	}
	return t.get(best.on())
}

// assignNode assigns the resource and its descendants to the given node. A nil node means that
// they cannot run anywhere.
func (r *rsc) assignNode(to *nodeScore, force, stopIfFail bool) (moved bool) {
	if len(r.children) > 0 {
		for _, k := range r.children {
			moved = k.assignNode(to, force, stopIfFail) || moved
		}
		return moved
	}
	if !force && to != nil && (to.score < 0 || !to.isUsable() && !to.node.IsGuest()) {
		if stopIfFail {
			r.SetNextRole(status.RoleStopped, "node availability")
		}
		to = nil
	}
	moved = r.assigned.on() != to.on()
	r.unassign()
	r.unmark(unassigned)
	if to == nil {
		if stopIfFail {
			r.handleUnassigned()
		}
		return moved
	}
	to.count++
	r.setAssigned(to.copy())
	r.s.placed[to.node.Index]++
	r.s.consume(to.node, r.Utilization)
	r.s.showUtilization(r, to.node)
	return moved
}

func (r *rsc) setAssigned(to *nodeScore) {
	r.assigned = to
	r.s.assignments++
}

// handleUnassigned adjusts the existing actions of a resource that could not be assigned to
// any node.
func (r *rsc) handleUnassigned() {
	r.SetNextRole(status.RoleStopped, "unable to assign")
	for _, a := range r.actions {
		switch a.task {
		case taskStop:
			a.clear(optional)
		case taskStart:
			a.clear(runnable)
		default:
			if a.task == taskCancel && r.Role == status.RolePromoted && r.s.c.IsRunByQuorate() {
				// Keep the cancellation of this monitor. The instance's demotion waits for the cancellation, and its
				// stop waits for the demotion.
				continue
			}
			if v, has := a.meta.lookup("interval"); has && v != "0" && a.meta.get("op_target_rc") != "7" {
				a.clear(runnable)
			}
		}
	}
}

func (r *rsc) unassign() {
	r.mark(unassigned)
	for _, k := range r.children {
		k.unassign()
	}
	if len(r.children) > 0 || r.assigned == nil {
		return
	}
	n := r.assigned.node
	r.setAssigned(nil)
	r.s.placed[n.Index]--
	r.s.release(n, r.Utilization)
}
