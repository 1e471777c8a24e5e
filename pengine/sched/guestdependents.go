// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// stopDependentsBeforeContainers delays the stop of a container whose guest node is
// disconnected. Resources outside the guest that depend on resources inside it must be stopped
// or demoted first.
//
// The usual orderings do not protect those dependents. The resources in a disconnected guest simply go down with the
// container. They have no stop actions that an ordering could delay. The dependents do not wait for the guest to
// reconnect before they stop. A dead guest therefore cannot block the container's stop.
//
// Pacemaker stops the container at once. For compatibility, the orderings are omitted for a
// CIB that comes from Pacemaker.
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

// isDisconnectedGuest reports whether n is a guest node whose connection is not established but has not failed
// either. A guest with a failed connection is excluded, because it is fenced without delay, like any other failed
// node. The guest node of a bundle replica is excluded too, because the stop of the replica's container already
// follows the orderings of the bundle.
func isDisconnectedGuest(n *node) bool {
	conn := n.Connection
	if !n.IsGuest() || conn.Is(status.Failed) || conn.InBundle() {
		return false
	}
	isHealthy := func(holder *node) bool { return !holder.Unclean }
	return conn.Is(status.StartPending) || !slices.ContainsFunc(conn.ActiveOn, isHealthy)
}

// stopsOfGuestDependents returns the planned stops and demotions of a guest node's dependents. It also returns their
// probes, which may show that a stop is needed. A dependent is a resource that runs outside the guest and depends on a
// resource that might be running inside.
//
// A dependent is omitted if it is itself needed by an unprobed resource that might be running in the guest. Such a
// dependent has to keep running until the guest's container has stopped; see [scheduler.awaitHiddenDependents].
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
		if a.task != taskStop && a.task != taskDemote && !a.isProbe() || a.node == nil || a.node == guest || !a.belongsInGraph() {
			continue
		}
		if a.rsc.isVariant(status.Primitive) && slices.ContainsFunc(needs.of(a.rsc), isInGuest) && !slices.Contains(outlasting, a.rsc) {
			ends = append(ends, a)
		}
	}
	return ends
}

// mayProvideServiceIn reports whether r is a primitive that might be running in a guest node and serving its
// dependents from there. If the guest's history is missing or was not unpacked, the result is true for any
// resource that is not active on another node.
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

// skipWaitsForGuest lets a stop or demotion run without waiting for a guest node's connection
// to start or for the probes in that guest. It does the same for all stops and demotions that
// are ordered before the receiver.
//
// Waiting for the probes is pointless. They run only after the guest's container has restarted, so they cannot find any
// running resource. The wait for the connection can be skipped because it is only a precaution; see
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
