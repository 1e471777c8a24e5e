// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import "github.com/quorate/quorate/pengine/status"

// awaitRelatedProbes makes the stops, demotions, promotions and migrations of a resource wait
// for the probes of all resources that are connected to it by constraints.
//
// The scheduler assumes that an unprobed resource is stopped. If the resource is in fact
// running, the transition might wrongly stop one of its prerequisites or dependents. Waiting
// for the probes prevents that, because an unexpected probe result aborts the transition.
//
// Starts have to wait too. Otherwise, a prerequisite could start again while an unprobed
// dependent was still running, and the dependent would never be restarted. To keep a cold
// start of the cluster fast, starts wait only for the probes of resources that a node has
// reported as possibly active, or that have been unmanaged.
//
// Pacemaker does not wait for these probes. For compatibility, this step is skipped for a CIB
// that comes from Pacemaker.
func (s *scheduler) awaitRelatedProbes() {
	var probes, probesOfActive, waiting, starts []*action
	for _, a := range s.actions {
		if a.rsc == nil || a.is(pseudo) || !a.belongsInGraph() {
			continue
		}
		switch {
		case a.isProbe():
			probes = append(probes, a)
			if a.node != nil && (a.rsc.isReportedBy(a.node) || a.rsc.needsReprobe(a.node)) {
				probesOfActive = append(probesOfActive, a)
			}
		case a.task == taskStart:
			starts = append(starts, a)
		case a.task == taskStop, a.task == taskDemote, a.task == taskPromote, a.task == taskMigrateTo:
			waiting = append(waiting, a)
		}
	}
	s.orderAfterRelatedProbes("probed-", probes, waiting)
	s.orderAfterRelatedProbes("probed-active-", probesOfActive, starts)
}

// orderAfterRelatedProbes orders each of the given actions after the probes of all related resources. Two resources are
// related if constraints link them. The actions wait indirectly, through new pseudo actions. The name of each pseudo
// action begins with the given prefix.
func (s *scheduler) orderAfterRelatedProbes(prefix string, probes, waiting []*action) {
	if len(probes) == 0 || len(waiting) == 0 || !s.c.IsRunByQuorate() {
		return
	}
	sets := s.relatedSets(func(*rsc) bool { return true })
	open := map[*status.Resource][]*action{}
	for _, probe := range probes {
		set := sets.find(probe.rsc)
		s.walk++
		open[set] = s.appendProbesWithoutInputs(probe, open[set])
	}
	// Create one pseudo action for each set of related resources. The pseudo action waits for the probes of those
	// resources, and their other actions wait for the pseudo action. Ordering every action after every probe would need
	// a quadratic number of graph inputs.
	barriers := map[*status.Resource]*action{}
	for _, a := range waiting {
		set := sets.find(a.rsc)
		if len(open[set]) == 0 {
			continue
		}
		if barriers[set] == nil {
			barriers[set] = s.pseudoAction(prefix + set.ID)
			barriers[set].clear(optional)
			for _, probe := range open[set] {
				order(probe, barriers[set], relOrdered)
			}
		}
		order(barriers[set], a, relOrdered)
	}
}

func (a *action) isProbe() bool { return a.task == taskMonitor && a.intervalMS() == 0 }

// appendProbesWithoutInputs searches an action and all of its predecessors for probes that have no inputs, and
// appends those probes to the list. Such probes can run immediately, so waiting for them cannot create a cycle.
//
// A probe on a remote node has inputs, so it is not appended. The search continues through those inputs and finds
// the probes of the node's connection resource instead. As a result, no action has to wait for an unreachable
// remote node.
func (s *scheduler) appendProbesWithoutInputs(a *action, list []*action) []*action {
	if a.walk == s.walk {
		return list
	}
	a.walk = s.walk
	first := true
	for _, in := range a.before {
		if in.rel != 0 && in.action.belongsInGraph() {
			first = false
			list = s.appendProbesWithoutInputs(in.action, list)
		}
	}
	if first && a.isProbe() {
		list = append(list, a)
	}
	return list
}

// resourceSets is a union-find forest of top-level resources.
type resourceSets map[*status.Resource]*status.Resource

func (f resourceSets) find(r *rsc) *status.Resource {
	x := r.Top(true)
	for f[x] != nil {
		if above := f[f[x]]; above != nil {
			f[x] = above
		}
		x = f[x]
	}
	return x
}

func (f resourceSets) join(a, b *rsc) {
	if a == nil || b == nil {
		return
	}
	if x, y := f.find(a), f.find(b); x != y {
		f[y] = x
	}
}

// relatedSets divides the resources into sets that are connected by orderings or colocations. The argument
// "counts" is a filter function. An ordering connects two resources only if the filter returns true for both
// resources.
func (s *scheduler) relatedSets(counts func(*rsc) bool) resourceSets {
	sets := resourceSets{}
	for _, o := range s.orderings {
		if o.first != nil && o.then != nil && counts(o.first) && counts(o.then) {
			sets.join(o.first, o.then)
		}
	}
	var colocated func(list []*rsc)
	colocated = func(list []*rsc) {
		for _, r := range list {
			for _, c := range r.thisWith {
				sets.join(c.primary, c.dependent)
			}
			colocated(r.children)
		}
	}
	colocated(s.rscs)
	return sets
}
