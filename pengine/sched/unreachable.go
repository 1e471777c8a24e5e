// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file keeps mandatory orders with resources on a remote or guest node that cannot be reached. Such a
// resource runs on until the node has been fenced.
//
// Pacemaker does not wait in these cases. For compatibility, the orderings in this file are omitted for a
// CIB that comes from Pacemaker.

// fencingOf returns the action that fences a node, or nil if there is none.
func (s *scheduler) fencingOf(n *node) *action {
	for _, op := range []string{"off", "reboot"} {
		if f := s.singletons["stonith-"+n.Name+"-"+op]; f != nil && !f.is(optional) {
			return f
		}
	}
	return nil
}

// awaitFencingOfPromotedReplicas makes everything that is ordered after a bundle's demotion wait for the
// fencing of its promoted replicas. The implied demotion cannot wait itself, because the stop of the
// container, which is the fencing, comes after it.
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
				// Other constraints may make the container's stop wait for this action.
				s.walk++
				if !s.comesAfter(f, then) {
					order(f, then, relOrdered|relUnrunnableFirstBlocks)
					s.update(then)
				}
			}
		}
	}
}

// awaitHiddenDependents delays the stops and demotions of what an unprobed resource depends on, if that
// resource may be running on a disconnected node. They wait until the node has been probed or fenced.
// So does the resource itself if its guest goes down without being probed.
func (s *scheduler) awaitHiddenDependents() {
	var needs requirements
	for _, n := range s.nodes {
		if !s.mayRunUnseen(n) {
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
		for _, r := range s.hiddenOn(n, needs) {
			for _, proof := range r.proofsOfStateOn(n) {
				if !proof.isProbe() {
					s.holdUntil(proof, r.conflictsOfHidden())
				}
			}
		}
	}
}

// proofsOfStateOn returns the actions in the graph that end the doubt whether a primitive runs on a remote
// or guest node. It returns nil if there is no doubt, or no such action.
func (r *rsc) proofsOfStateOn(n *node) []*action {
	if r.knownOn(n) || !r.mayBeActiveOn(n) {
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

// actionsEnding returns the actions in the graph after which a container is known to be down: its stops,
// the fencing of its lost hosts, and its probes if it is not known to be active.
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

// holdUntil orders some actions after the first one, except for those that it waits for.
func (s *scheduler) holdUntil(first *action, actions []*action) {
	for _, a := range actions {
		if !a.is(pseudo) && a.belongsInGraph() && !s.dependsOn(first, a, map[*action]bool{}) {
			order(first, a, relOrdered)
		}
	}
}
