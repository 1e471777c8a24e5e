// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// stopDependentsBeforeContainers makes the container of a disconnected guest node stop only after the dependents of the
// guest's resources have been stopped or demoted. Those resources cannot be stopped individually, so they end with the
// container, and the orderings of their own stops do not protect the dependents. Nothing waits for the guest itself,
// so a dead guest cannot block the container's stop.
//
// Pacemaker stops the container at once. For compatibility, the orderings are omitted for a CIB that comes from
// Pacemaker.
func (s *scheduler) stopDependentsBeforeContainers() {
	if !s.c.HaveRemoteNodes || !s.c.IsRunByQuorate() {
		return
	}
	var needs requirements
	for _, n := range s.nodes {
		if !isDisconnectedGuest(n) {
			continue
		}
		stops := slices.DeleteFunc(s.of[n.Connection.Launcher].interruptions(), func(stop *action) bool {
			return stop.is(pseudo) || !stop.belongsInGraph()
		})
		if len(stops) == 0 {
			continue
		}
		if needs == nil {
			needs = s.requirementsWith(relUnrunnableFirstBlocks) // asymmetrical orders do not apply to stops
		}
		seen := map[*action]bool{}
		for _, end := range s.stopsOfGuestDependents(n, needs) {
			end.skipWaitsForGuest(n, seen)
			s.holdUntil(end, stops)
		}
	}
}

// isDisconnectedGuest reports whether n is a guest node whose connection is neither established nor failed. A guest
// with a failed connection is left out because it is fenced without delay, like any other failed node. A replica is left
// out because the stop of its container already follows the orderings of the bundle.
func isDisconnectedGuest(n *node) bool {
	conn := n.Connection
	if !n.IsGuest() || conn.Is(status.Failed) || conn.InBundle() {
		return false
	}
	isHealthy := func(holder *node) bool { return !holder.Unclean }
	return conn.Is(status.StartPending) || !slices.ContainsFunc(conn.ActiveOn, isHealthy)
}

// stopsOfGuestDependents returns the planned stops and demotions outside a guest node whose resources depend on a
// resource that may be running in the guest. It omits the prerequisites of resources that may run there unprobed, because
// [scheduler.awaitHiddenDependents] makes those wait for the container instead.
func (s *scheduler) stopsOfGuestDependents(guest *node, needs requirements) (ends []*action) {
	isInGuest := func(r *rsc) bool { return r.mayProvideServiceIn(guest) }
	var outlasting []*rsc
	for _, top := range s.rscs {
		for _, r := range top.primitives() {
			if isInGuest(r) && !r.activeOn(guest) {
				outlasting = append(outlasting, needs.of(r)...)
			}
		}
	}
	for _, a := range s.actions {
		if a.task != taskStop && a.task != taskDemote || a.node == nil || a.node == guest || !a.belongsInGraph() {
			continue
		}
		if a.rsc.isVariant(status.Primitive) && slices.ContainsFunc(needs.of(a.rsc), isInGuest) && !slices.Contains(outlasting, a.rsc) {
			ends = append(ends, a)
		}
	}
	return ends
}

// mayProvideServiceIn reports whether r is a primitive on which dependents may be relying while it runs in a guest
// node. If the guest's history is missing or was not unpacked, that holds for any resource that runs nowhere else.
func (r *rsc) mayProvideServiceIn(guest *node) bool {
	switch {
	case r.Variant != status.Primitive:
		return false
	case r.activeOn(guest):
		return true
	case r.isExcludedFromRemote(guest), r.s.c.IsRecordedStopped(r.Resource, guest):
		return false
	}
	isActiveCopy := func(k *rsc) bool { return k.PrintableID() == r.PrintableID() && len(k.ActiveOn) > 0 }
	return !slices.ContainsFunc(r.top().primitives(), isActiveCopy)
}

// skipWaitsForGuest removes the waits of a stop or demotion for a guest node's connection and for the probes in that
// guest. It does the same for the stops and demotions that precede the action. The guest is connected only after its
// container has restarted, so the probes cannot find anything. The wait for the connection is only a precaution; see
// [scheduler.breakConnectionCycles].
func (a *action) skipWaitsForGuest(guest *node, seen map[*action]bool) {
	if seen[a] {
		return
	}
	seen[a] = true
	for _, in := range a.before {
		switch first := in.action; {
		case first.rsc == nil || in.rel == 0:
		case first.isProbe() && first.node == guest,
			first.task == taskStart && first.rsc.Resource == guest.Connection && in.rel == relOrdered:
			in.rel = 0
		case endingTask(first.task) != "":
			first.skipWaitsForGuest(guest, seen)
		}
	}
}
