// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// probeBeforeStoppingDependents delays the stops and demotions of healthy resources while the cluster connects to
// a remote or guest node. Each stop or demotion waits until all related resources have been probed on that node.
// Two resources are related if constraints link them. [scheduler.awaitRelatedProbes] adds the same wait for other
// probes.
//
// The wait avoids needless stops. An unprobed node may be running a promoted instance, for example after the whole
// cluster was restarted in maintenance mode. Until a probe finds that instance, the scheduler assumes that nothing is
// promoted and plans to stop the instance's dependents.
//
// A stop is never delayed if it is caused by the loss of quorum or of a ticket. Call this function after all
// safety-critical orderings have been added. The orderings that this function adds are only a precaution, and are
// skipped if they would create a cycle.
func (s *scheduler) probeBeforeStoppingDependents() {
	probes := s.probesOfUnseenResources()
	if len(probes) == 0 {
		return
	}
	sets := s.relatedSets(func(r *rsc) bool { return !r.Is(status.IsConnection) })
	stops, urgent := map[*status.Resource][]*action{}, map[*status.Resource]bool{}
	for _, a := range s.actions {
		if a.task != taskStop && a.task != taskDemote || a.is(pseudo) || !a.belongsInGraph() {
			continue
		}
		set := sets.find(a.rsc)
		urgent[set] = urgent[set] || a.followsTicketLoss()
		if !a.rsc.Any(status.Failed | status.IsConnection) {
			stops[set] = append(stops[set], a)
		}
	}
	for _, probe := range probes {
		set := sets.find(probe.rsc)
		if len(stops[set]) == 0 || urgent[set] {
			continue
		}
		earlier := s.predecessors(probe)
		for _, a := range stops[set] {
			if !earlier[a] {
				order(probe, a, relOrdered)
			}
		}
	}
}

// missesTicket reports whether the resource or one of its ancestors depends on a ticket that is not held.
func (r *rsc) missesTicket() bool {
	return r != nil && (slices.ContainsFunc(r.tickets, func(t *ticketRef) bool { return !t.isHeld() }) || r.parent.missesTicket())
}

// probesOfUnseenResources returns the probes on remote and guest nodes that are not connected yet but may already be
// running resources.
func (s *scheduler) probesOfUnseenResources() (probes []*action) {
	if !s.c.HaveRemoteNodes || !s.c.Quorate || !s.c.IsRunByQuorate() {
		return nil
	}
	inUse := map[*node]bool{}
	for _, n := range s.nodes {
		inUse[n] = s.mayRunUnseen(n) || n.IsGuest() && len(n.Connection.Launcher.ActiveOn) > 0 && s.c.IsUntracked(n)
	}
	for _, a := range s.actions {
		if a.rsc != nil && inUse[a.node] && a.isProbe() && a.belongsInGraph() {
			probes = append(probes, a)
		}
	}
	return probes
}
