// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// This file blocks actions that are unsafe because a probe or demotion cannot run on a remote, guest or pending
// node. Orderings are not enough to block these actions, because an action usually does not wait for an unrunnable
// predecessor. The scheduler knows whether the probe or demotion can run only after it has finished the graph. It
// therefore checks the finished graph, and then runs another round that leaves out the unsafe actions.
//
// Pacemaker does not block actions because of an unrunnable probe or demotion on these nodes. For compatibility, this
// file blocks nothing for a CIB that comes from Pacemaker.

// withheldActions maps each action that must not run to a warning that explains the reason.
type withheldActions map[placedKey]string

// A placedKey identifies an action across the rounds of scheduling.
type placedKey struct{ key, node string }

func (a *action) placedKey() placedKey { return placedKey{a.key, a.node.Name} }

// withholdActions marks actions as unrunnable if an earlier scheduling round found them unsafe. These actions might
// become safe once a node has been connected, stopped or fenced. The function therefore also requests a new scheduler
// run after each action that connects, stops or fences a node.
func (s *scheduler) withholdActions() {
	if len(s.withheld) == 0 {
		return
	}
	for _, a := range s.actions {
		if a.node == nil {
			continue
		}
		connects := a.rsc != nil && a.rsc.Is(status.IsConnection) && (a.task == taskStart || a.task == taskMigrateFrom)
		endsGuest := a.task == taskStop && a.rsc != nil && a.rsc.guestConnection() != nil
		if connects || endsGuest || a.task == taskFence {
			a.meta.set("replan", "true")
		}
		if warning, ok := s.withheld[a.placedKey()]; ok {
			a.clear(runnable)
			s.warnOfBlock(warning)
		}
	}
}

// updateWithheldActions searches the finished graph for actions that are unsafe because a remote or guest node
// remains unreachable, and blocks those actions. It reports whether it has blocked any new action. If so, the
// scheduler must run another round.
func (s *scheduler) updateWithheldActions() bool {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return false
	}
	before := len(s.withheld)
	s.withholdSurplusPromotions()
	s.withholdDependentsOfUnattended()
	var needs requirements
	for _, n := range s.nodes {
		if !s.c.Options.FencingEnabled || !s.mayRunUnseen(n) {
			continue
		}
		if needs == nil {
			needs = s.startRequirements()
		}
		hidden, startOnly := s.hiddenOn(n, needs)
		for _, r := range startOnly {
			if len(r.proofsOfStateOn(n)) == 0 {
				s.withhold(r.promotionsOfClone(), s.hiddenWarning(n))
			}
		}
		for _, r := range hidden {
			if len(r.proofsOfStateOn(n)) == 0 {
				r.withholdWhileHiddenOn(n, needs)
			}
		}
	}
	return len(s.withheld) > before
}

// The withhold method blocks the given actions, so that the next scheduling round leaves them
// out of the graph. If it blocks the demotion of a clone instance, it also blocks the
// promotions of the clone's other instances. A stop that follows a failed demotion counts as a
// demotion here.
func (s *scheduler) withhold(actions []*action, warning string) {
	for _, a := range actions {
		if a.is(inGraph) && !a.is(pseudo) && !a.is(optional) {
			s.withheld[a.placedKey()] = warning
			if a.task == taskDemote || a.replacesDemotion() {
				s.withhold(a.rsc.promotionsOfClone(), warning)
			}
		}
	}
}

// withholdSurplusPromotions blocks a clone's new promotions if a required demotion is missing from the graph. It
// considers only the demotions of instances on remote or guest nodes.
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
			s.withhold(r.promotionsOfClone(), "promotions of "+r.PrintableID()+" are blocked until the resource "+
				"can be demoted on "+n.Name)
		}
	}
}

// promotionsOfClone returns the promote actions in r's clone. It skips instances that are already
// promoted.
func (r *rsc) promotionsOfClone() (promotions []*action) {
	for _, k := range r.top().primitives() {
		if k.Role != status.RolePromoted {
			promotions = append(promotions, k.findTask(taskPromote, nil, false)...)
		}
	}
	return promotions
}

// mayRunUnseen reports whether n is a remote or guest node that cannot be probed right away and might be running
// resources that are missing from its history.
func (s *scheduler) mayRunUnseen(n *node) bool {
	switch {
	case n.Connection == nil:
		return n.Unclean && s.c.IsAbandoned(n)
	case s.canProbeAtOnce(n):
		return false
	case s.c.WasInUse(n) || s.c.IsUnknownInMaintenance(n):
		return true
	case n.IsGuest():
		return !n.Connection.InBundle() && len(n.Connection.Launcher.ActiveOn) > 0 && s.c.IsUntracked(n)
	}
	return s.c.Options.StartupFencing && n.HistoryLost(s.c)
}

// hiddenOn returns the primitives that might be running on the unprobed node n, in two lists.
// The caller must neither start nor promote the primitives in "hidden". It must let the
// primitives in "startOnly" start, but may block their promotion.
//
// The prerequisites of n's connection are never in "hidden", because the cluster could not
// connect to n without starting them. They are in "startOnly", unless the connection also
// needs them to be promoted.
func (s *scheduler) hiddenOn(n *node, needs requirements) (hidden, startOnly []*rsc) {
	if n.IsGuest() && len(n.Connection.Launcher.ActiveOn) == 0 {
		return nil, nil // see awaitUnknownGuests
	}
	prerequisites, inUse := needs.of(s.of[n.Connection]), s.c.WasInUse(n)
	// The cluster does not fence a node in maintenance. If a resource might be running on such a node, the only way to
	// avoid a second copy is to block the resource on all other nodes. That applies even to a resource that is never
	// probed on the node. It also applies to a resource that is banned from the node, because a ban does not stop a
	// resource during maintenance.
	unfenced := s.c.IsUnknownInMaintenance(n)
	// When the cluster connects to a node, the node reports its active resources, including those that are never
	// probed there. Wait for that report, unless the node is being fenced.
	fencing := s.fencingOf(n)
	awaitsReport := (n.HistoryLost(s.c) || n.IsGuest() && s.c.IsUntracked(n)) && (fencing == nil || !fencing.belongsInGraph())
	needed, neededByAny, beside := s.neededToConnect(needs, n), s.neededToConnect(needs, s.nodes...), s.besideConnections()
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if r.knownOn(n) || r.activeOn(n) || r.isExcludedFromRemote(n) {
				continue
			}
			place := r.allowed.peek(n)
			allowed := place != nil && place.score >= 0
			awaitsProbe := r.mayBeActiveOn(n) && (unfenced || (allowed || inUse) && !r.isExemptFromProbeOn(n))
			// A ban from node n does not prove that r has stopped on n. Normally a probe confirms the stop. If r is
			// never probed on n, only the node's report of its active resources can confirm the stop. In that case,
			// treat r as possibly running on n despite the ban.
			trustsBans := r.isDiscoverable(n) && !n.NoProbes || r.launcher != nil || neededByAny[r]
			mayRun := awaitsProbe || (unfenced || awaitsReport) && (allowed || r.mayHaveBeenAllowedOn(n, trustsBans))
			mustStart := slices.Contains(prerequisites, r) || (needed[r] || beside[r]) && !allowed && !awaitsProbe
			switch {
			case !mayRun:
			case !mustStart:
				hidden = append(hidden, r)
			case !r.isPromotionNeededBy(needed, needs):
				startOnly = append(startOnly, r)
			}
		}
	}
	return hidden, startOnly
}

// conflictsOfHidden returns the starts and promotions that would be unsafe if r were already running on an unprobed
// node. These actions could result in too many running or promoted instances.
func (r *rsc) conflictsOfHidden() []*action {
	if top := r.top(); top.isAnonymousClone() && (r.InBundle() || top.CloneMax >= len(r.s.nodes)) {
		// The clone may run an instance on every node, so only promotions can be unsafe.
		return r.promotionsOfClone()
	}
	return r.activations()
}

// withholdWhileHiddenOn blocks the actions that would be unsafe if r were running on node n. The blocked actions
// normally include the stops of r's prerequisites.
//
// Those stops are not blocked if the cluster has no quorum, if r or the node is unmanaged, or if a prerequisite
// has lost its ticket. In these cases, the prerequisites would stop even if r were known to be active.
func (r *rsc) withholdWhileHiddenOn(n *node, needs requirements) {
	s, warning := r.s, r.s.hiddenWarning(n)
	s.withhold(r.conflictsOfHidden(), warning)
	isUnmanaged := func(x *status.Resource) bool { return x != nil && !x.Any(status.Managed|status.Blocked) }
	if !s.c.Quorate || n.Maintenance || !r.Is(status.Managed) {
		return
	}
	if isUnmanaged(n.Connection) || n.IsGuest() && isUnmanaged(n.Connection.Launcher) {
		return
	}
	if prerequisites := needs.of(r); !anyYieldsTicket(prerequisites) {
		// Do not block the stop of the guest's own container, so that the container can migrate. Otherwise, the
		// cluster would never connect to the guest, and would never learn whether r runs there.
		movesGuest := func(a *action) bool { return n.IsGuest() && a.rsc.Resource == n.Connection.Launcher }
		s.withhold(slices.DeleteFunc(r.stopsOfPrerequisites(prerequisites), movesGuest), warning)
	}
}

func (s *scheduler) hiddenWarning(n *node) string {
	warning := "resources that may be running on " + n.Name + " are blocked until that node is connected or known to be down"
	if s.c.IsUnknownInMaintenance(n) {
		warning += "; the node is not fenced while it is in maintenance or its connection is unmanaged"
	}
	return warning
}
