// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file enforces mandatory orderings that involve a resource on an unreachable node. Such a resource
// keeps running until the node has been fenced, so other actions have to wait for the fencing.
//
// Pacemaker does not wait for the fencing of the unreachable node. For compatibility, the orderings in this file are
// omitted for a CIB that comes from Pacemaker.

// fencingOf returns the action that fences a node, or nil if there is none.
func (s *scheduler) fencingOf(n *node) *action {
	for _, op := range []string{"off", "reboot"} {
		if f := s.singletons["stonith-"+n.Name+"-"+op]; f != nil && !f.is(optional) {
			return f
		}
	}
	return nil
}

// awaitFencingOfPromotedReplicas adds orderings for each promoted bundle replica that is about to be fenced. Every
// action that is ordered after the bundle's demotion is also ordered after the fencing of the replica.
//
// The demotion itself cannot wait for the fencing, because that would create a cycle. The cluster fences a replica
// by stopping its container, and the container stops only after the demotion.
func (s *scheduler) awaitFencingOfPromotedReplicas() {
	for _, demotion := range s.actions {
		if demotion.task != taskDemote || !demotion.is(pseudo) || !demotion.node.IsGuest() || !demotion.rsc.InBundle() {
			continue
		}
		f := s.fencingOf(demotion.node)
		if f == nil || !s.c.IsRunByQuorate() {
			continue
		}
		for _, o := range s.orderings {
			for _, then := range o.actionsAfterDemotionOf(demotion.rsc) {
				// Skip the ordering if it would form a cycle. The fencing waits for the container's stop. Because of
				// other constraints, that stop might in turn wait for the action that this ordering would delay.
				s.walk++
				if !s.comesAfter(f, then) {
					order(f, then, relOrdered|relUnrunnableFirstBlocks)
					s.update(then)
				}
			}
		}
	}
}

// awaitHiddenDependents adds orderings for each unprobed resource that might be running on a lost or disconnected
// node. The resource's prerequisites are stopped or demoted only after the node has been probed or fenced.
//
// A second rule applies if the node is a guest node that will be stopped without being probed. In that case, the
// resource is started or promoted on another node only after the guest is down.
func (s *scheduler) awaitHiddenDependents() {
	var needs requirements
	for _, n := range s.nodes {
		if lost := !n.Remote && n.Unclean && len(n.Unprobed) > 0; !lost && !s.mayRunUnseen(n) {
			continue
		}
		if needs == nil {
			needs = s.startRequirements()
		}
		for _, top := range s.rscs {
			for _, r := range top.primitives() {
				for _, proof := range r.proofsOfStateOn(n) {
					s.holdUntil(proof, r.stopsOfPrerequisites(needs.of(r)))
				}
			}
		}
		if !n.IsGuest() || n.Connection.InBundle() {
			continue
		}
		hidden, _ := s.hiddenOn(n, needs)
		for _, r := range hidden {
			for _, proof := range r.proofsOfStateOn(n) {
				if !proof.isProbe() {
					s.holdUntil(proof, r.conflictsOfHidden())
				}
			}
		}
	}
}

// proofsOfStateOn returns the actions in the graph that will reveal whether a primitive is running on node n. Such
// an action is, for example, a probe of the primitive or the fencing of n. The result is nil if the graph has no
// such action, or if the primitive's state on n is already known. On a cluster node, the state counts as unknown
// only if the node has reported the primitive as possibly active.
func (r *rsc) proofsOfStateOn(n *node) []*action {
	if r.knownOn(n) || n.Remote && !r.mayBeActiveOn(n) || !n.Remote && !r.isReportedBy(n) {
		return nil
	}
	if f := r.s.fencingOf(n); f != nil && f.belongsInGraph() {
		return []*action{f}
	}
	if probe := r.probeOn(n); probe != nil {
		return []*action{probe}
	}
	if !n.IsGuest() {
		return nil
	}
	return r.s.of[n.Connection.Launcher].actionsEnding()
}

// probeOn returns the probe in the graph that shows whether a primitive runs on a node, or nil. The
// instances of an anonymous clone share one probe.
func (r *rsc) probeOn(n *node) *action {
	sharing := []*rsc{r}
	if top := r.top(); top.isAnonymousClone() {
		sharing = top.primitives()
	}
	for _, k := range sharing {
		if k.XMLID() != r.XMLID() {
			continue
		}
		for _, a := range k.findTask(taskMonitor, n, true) {
			if a.isProbe() && a.belongsInGraph() {
				return a
			}
		}
	}
	return nil
}

// actionsEnding returns the actions in the graph that must complete before the container resource r is known to be
// down. These actions are the stops of the container and the fencing of any lost node that hosted it. If the
// container is not known to be active, the result also includes the container's probes.
func (r *rsc) actionsEnding() []*action {
	steps, _ := r.actionsProvingStopped()
	for _, stop := range r.interruptions() {
		if stop.is(pseudo) {
			stop = r.s.fencingOf(stop.node)
		}
		steps = append(steps, stop)
	}
	return slices.DeleteFunc(steps, func(a *action) bool { return a == nil || !a.belongsInGraph() })
}

// stopsOfPrerequisites returns the stops and demotions of the given prerequisites of r.
func (r *rsc) stopsOfPrerequisites(prerequisites []*rsc) (actions []*action) {
	for _, p := range prerequisites {
		if p.Variant == status.Primitive && !p.Is(status.IsConnection) && p.Top(true) != r.Top(true) {
			actions = slices.Concat(actions, p.findTask(taskStop, nil, false), p.findTask(taskDemote, nil, false))
		}
	}
	return actions
}

// holdUntil orders each action in the list after the action that is passed as the first argument. It omits any ordering
// that would create a cycle.
func (s *scheduler) holdUntil(first *action, actions []*action) {
	for _, a := range actions {
		if !a.is(pseudo) && a.belongsInGraph() && !s.dependsOn(first, a, map[*action]bool{}) {
			order(first, a, relOrdered)
		}
	}
}
