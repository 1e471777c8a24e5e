// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

// probeBeforeStoppingDependents keeps healthy resources running until the resources that they are related to have
// been probed on the remote and guest nodes that are being connected. Such a probe may find a promoted instance,
// for example after the whole cluster was restarted in maintenance mode. Until then, the scheduler assumes that
// there is none, and plans to stop its dependents. [scheduler.awaitRelatedProbes] covers the other probes.
//
// Stops that follow the loss of quorum or of a ticket are never delayed. The wait is only a precaution, so call
// this function after those that add the orderings that safety requires.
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
		urgent[set] = urgent[set] || a.rsc.missesTicket()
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

// probesOfUnseenResources returns the probes that wait for the connection to a node that may already run resources.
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
