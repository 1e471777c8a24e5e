// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// An ordering after an action that cannot run is usually ignored, and whether a probe or demotion on a remote
// or guest node can run is known only at the end of a round. This file checks the finished graph for actions
// that rely on such a missing one. The next round withholds them.
//
// Pacemaker runs those actions. For compatibility, so does the scheduler for a CIB that comes from Pacemaker.

// withheldActions maps the actions that must not run to the warning that says why.
type withheldActions map[placedKey]string

// A placedKey identifies an action across the rounds of scheduling.
type placedKey struct{ key, node string }

func (a *action) placedKey() placedKey { return placedKey{a.key, a.node.Name} }

// withholdActions makes the actions unrunnable that an earlier round has withheld. It asks for
// another plan after each action that may bring a node within reach, or end it.
func (s *scheduler) withholdActions() {
	if len(s.withheld) == 0 {
		return
	}
	for _, a := range s.actions {
		if a.node == nil {
			continue
		}
		connects := a.rsc != nil && a.rsc.Is(status.IsConnection) && (a.task == taskStart || a.task == taskMigrateFrom)
		if connects || a.task == taskFence {
			a.meta.set("replan", "true")
		}
		if warning, ok := s.withheld[a.placedKey()]; ok {
			a.clear(runnable)
			s.c.Warnings = appendNew(s.c.Warnings, warning)
		}
	}
}

// updateWithheldActions withholds the actions of the finished graph that are unsafe because a remote or guest
// node stays out of reach. It reports whether there were any, in which case the stages have to run again.
func (s *scheduler) updateWithheldActions() bool {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return false
	}
	before := len(s.withheld)
	s.withholdSurplusPromotions()
	var needs requirements
	for _, n := range s.nodes {
		if !s.c.Options.FencingEnabled || n.NoProbes || !s.mayRunUnseen(n) {
			continue
		}
		if needs == nil {
			needs = s.startRequirements()
		}
		for _, r := range s.hiddenOn(n, needs) {
			if len(r.proofsOfStateOn(n)) == 0 {
				r.withholdWhileHiddenOn(n, needs)
			}
		}
	}
	return len(s.withheld) > before
}

func (s *scheduler) withhold(actions []*action, warning string) {
	for _, a := range actions {
		if a.is(inGraph) && !a.is(pseudo) && !a.is(optional) {
			s.withheld[a.placedKey()] = warning
		}
	}
}

// withholdSurplusPromotions withholds the promotions of a clone that would take over the role from an
// instance on a remote or guest node, if the graph does not demote that instance.
func (s *scheduler) withholdSurplusPromotions() {
	for _, demotion := range s.actions {
		n := demotion.node
		if demotion.task != taskDemote || n == nil || !n.Remote || demotion.is(inGraph) || demotion.is(optional) {
			continue
		}
		r := demotion.rsc
		if !r.isVariant(status.Primitive) || !r.Is(status.Managed) || r.NextRole == status.RolePromoted && r.node() == n {
			continue
		}
		if s.c.Options.FencingEnabled || n.Online {
			s.withhold(r.promotionsOfClone(), "promotions of "+r.PrintableID()+" are blocked until it can be demoted on "+n.Name)
		}
	}
}

// promotionsOfClone returns the promotions of the instances of r's clone that are not promoted yet.
func (r *rsc) promotionsOfClone() (promotions []*action) {
	for _, k := range r.top().primitives() {
		if k.Role != status.RolePromoted {
			promotions = append(promotions, k.findTask(taskPromote, nil, false)...)
		}
	}
	return promotions
}

// mayRunUnseen reports whether n is a remote or guest node that cannot be probed at once, and may run
// resources that its history does not show.
func (s *scheduler) mayRunUnseen(n *node) bool {
	switch {
	case n.Connection == nil || s.canProbeAtOnce(n):
		return false
	case s.c.WasInUse(n):
		return true
	case n.IsGuest():
		return !n.Connection.InBundle() && len(n.Connection.Launcher.ActiveOn) > 0 && s.c.IsUntracked(n)
	}
	return s.c.Options.StartupFencing && n.HistoryLost(s.c)
}

// hiddenOn returns the primitives that must not become active elsewhere while node n is unprobed. That
// leaves out what the connection needs, because the node would otherwise never be reached.
func (s *scheduler) hiddenOn(n *node, needs requirements) (hidden []*rsc) {
	if n.IsGuest() && len(n.Connection.Launcher.ActiveOn) == 0 {
		return nil // see awaitUnknownGuests
	}
	prerequisites, inUse := needs.of(s.of[n.Connection]), s.c.WasInUse(n)
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.knownOn(n) || r.activeOn(n) || !r.mayBeActiveOn(n) || slices.Contains(prerequisites, r) {
				continue
			}
			if place := r.allowed.get(n); inUse || place != nil && place.score >= 0 {
				hidden = append(hidden, r)
			}
		}
	}
	return hidden
}

// conflictsOfHidden returns the actions that would exceed the limits of r if it ran on an unprobed node.
func (r *rsc) conflictsOfHidden() []*action {
	if top := r.top(); top.isAnonymousClone() && (r.InBundle() || top.CloneMax >= len(r.s.nodes)) {
		return r.promotionsOfClone() // one instance on each node is allowed
	}
	return r.activations()
}

// withholdWhileHiddenOn withholds the actions that are unsafe if r runs on node n. The prerequisites of r
// still stop without quorum, and if the node is unmanaged, as they would if r were known to run there.
func (r *rsc) withholdWhileHiddenOn(n *node, needs requirements) {
	s := r.s
	warning := "resources that may be running on " + n.Name + " are blocked until that node is connected or known to be down"
	s.withhold(r.conflictsOfHidden(), warning)
	isUnmanaged := func(x *status.Resource) bool { return x != nil && !x.Any(status.Managed|status.Blocked) }
	if !s.c.Quorate || n.Maintenance || !r.Is(status.Managed) || isUnmanaged(n.Connection) || isUnmanaged(n.Connection.Launcher) {
		return
	}
	s.withhold(r.stopsOfPrerequisites(needs.of(r)), warning)
}
