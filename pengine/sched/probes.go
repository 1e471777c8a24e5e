// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// scheduleActions creates the actions that bring each resource to its assigned node and role.
func (s *scheduler) scheduleActions() {
	s.checkParams()
	if s.c.Options.StartupProbes || slices.ContainsFunc(s.nodes, func(n *node) bool { return len(n.Unprobed) > 0 }) {
		s.scheduleProbes()
	}
	if s.c.Options.StopRemovedResources {
		for _, r := range s.rscs {
			s.clearRemovedFailCounts(r)
		}
	}
	for _, r := range s.rscs {
		r.v.createActions()
	}
}

// clearRemovedFailCounts clears the fail counts of a removed resource, or of the removed
// instances of a globally unique clone. It skips the removed instances of an anonymous clone,
// because they share their fail counts with the remaining instances.
func (s *scheduler) clearRemovedFailCounts(r *rsc) {
	if r.bundle != nil && r.bundle.child != nil {
		s.clearRemovedFailCounts(r.bundle.child)
	}
	if r.Variant == status.Clone && r.Is(status.Unique) && s.c.IsRunByQuorate() {
		for _, k := range r.primitives() {
			s.clearRemovedFailCounts(k)
		}
	}
	if !r.Is(status.Removed) {
		return
	}
	for _, n := range s.nodes {
		if !n.Online {
			continue
		}
		if count, _ := s.c.FailCount(n, r.Resource, status.FailEffective, nil); count == 0 {
			continue
		}
		a := s.clearFailCount(r, n)
		s.addOrdering(ordering{firstAction: a, then: r, thenKey: r.key(taskStop), rel: relOrdered})
	}
}

// probeCandidates returns the top-level resources that might need a probe, for each node. It leaves out most pairs of a
// node and a resource that resource-discovery=exclusive rules out, which is nearly all of them in a large cluster.
func (s *scheduler) probeCandidates() [][]*rsc {
	candidates := make([][]*rsc, len(s.nodes))
	for _, r := range s.rscs {
		exclusive := r.Variant == status.Primitive && r.Is(status.ExclusiveProbes)
		for i, n := range s.nodes {
			if a := r.allowed[i]; !exclusive || len(n.Unprobed) > 0 || a != nil && a.probe == status.ProbeExclusive {
				candidates[i] = append(candidates[i], r)
			}
		}
	}
	return candidates
}

func (s *scheduler) scheduleProbes() {
	candidates := s.probeCandidates()
	for _, n := range s.nodes {
		switch {
		case !n.Online:
			if s.failedRemote(n) {
				s.fenceNode(n, "the connection is unrecoverable", false)
			}
		case n.Unclean, n.NoProbes && len(n.Unprobed) == 0:
		default:
			probeAll(candidates[n.Index], n)
		}
	}
}

func probeAll(list []*rsc, n *node) bool {
	any := false
	for _, r := range list {
		any = r.v.createProbe(n) || any
	}
	return any
}

func (p primitive) createProbe(n *node) bool {
	r, s := p.rsc, p.s
	if r.isExcludedFromRemote(n) {
		return false
	}
	if len(r.children) > 0 {
		return probeAll(r.children, n)
	}
	if r.Probed.Has(n) && !r.needsReprobe(n) || !r.isDiscoverable(n) || r.isExemptFromProbeOn(n) {
		return false
	}
	top := r.top()
	if n.IsGuest() && !s.canProbeAtOnce(n) && !r.checkGuestProbe(n, top) {
		return false
	}
	r.scheduleProbe(n, top)
	return true
}

// isExcludedFromRemote reports whether n is a remote or guest node that cannot run this kind of resource.
func (r *rsc) isExcludedFromRemote(n *node) bool {
	return n.Remote &&
		(r.Is(status.FenceDevice) || r.Is(status.IsConnection) || n.IsGuest() && r.guestConnection() != nil && !r.mayNestIn(n))
}

// mayNestIn reports whether r is a bundle's container that may run inside the guest node n, and so must be probed
// there. Pacemaker never probes a container on a guest node, so the result is always false for a CIB that comes from
// Pacemaker.
func (r *rsc) mayNestIn(n *node) bool {
	if !r.allowsNesting() || n.Connection.InBundle() || !r.s.c.IsRunByQuorate() {
		return false
	}
	return !n.Connection.Is(status.Removed) || r.isReportedBy(n)
}

// isDiscoverable reports whether a primitive may be probed on a node. The probe settings in
// the configuration normally decide. They are ignored if the node has reported the resource as
// possibly active.
//
// A resource that was removed from the configuration is not probed. A surplus instance of an anonymous clone is also
// marked as removed, but is an exception. It must be probed, because no other instance of the clone is probed on that
// node. For a cloned group, that probe might find members that are running without an operation history.
func (r *rsc) isDiscoverable(n *node) bool {
	isDeleted := r.Is(status.Removed) && (!r.top().IsAnonymousClone() || r.top().Is(status.Removed) || !r.s.c.IsRunByQuorate())
	switch {
	case r.launcher != nil && !r.Is(status.IsConnection), isDeleted:
		return false
	case r.isReportedBy(n):
		return true
	}
	return r.s.c.Options.StartupProbes && r.constraintsAllowProbe(n)
}

// isExemptFromProbeOn reports whether the node attribute resource-discovery-enabled=false
// prevents a probe of r on node n. Like the other settings that disable probes, the attribute
// is ignored if the node has reported r as possibly active.
func (r *rsc) isExemptFromProbeOn(n *node) bool { return n.NoProbes && !r.isReportedBy(n) }

// constraintsAllowProbe reports whether the resource-discovery settings of r's constraints allow a probe on a node.
func (r *rsc) constraintsAllowProbe(n *node) bool {
	exclusive := r.Is(status.ExclusiveProbes) || r.top().Is(status.ExclusiveProbes)
	switch a := r.allowed.peek(n); {
	case a == nil:
		return !exclusive && n.BaseProbe != status.ProbeNever
	case exclusive:
		return a.probe == status.ProbeExclusive
	default:
		return a.probe != status.ProbeNever
	}
}

// isReportedBy reports whether a node has listed the resource, or a part of it, as possibly active.
func (r *rsc) isReportedBy(n *node) bool {
	return len(n.Unprobed) > 0 &&
		slices.ContainsFunc(r.primitives(), func(k *rsc) bool { return slices.Contains(n.Unprobed, k.PrintableID()) })
}

// checkGuestProbe reports whether the resource can be probed on a guest node. If the probe is not possible, the
// resource's start has to wait for the guest's launcher (the VM or container resource) instead. In that case,
// checkGuestProbe orders the start after the probe or stop of the launcher.
func (r *rsc) checkGuestProbe(n *node, top *rsc) bool {
	guest := r.s.of[n.Connection.Launcher]
	if guest.Role == status.RoleStopped {
		if guest.assigned != nil && !guest.Probed.Has(guest.node()) {
			orderTasks(guest, taskMonitor, top, taskStart, relOrdered)
		}
		return false
	}
	moves := guest.Role > status.RoleStopped && guest.assigned != nil && !guest.activeOn(guest.node())
	if n.RemoteReset || n.Unclean || guest.Is(status.Failed) || guest.NextRole == status.RoleStopped || moves {
		orderTasks(guest, taskStop, top, taskStart, relOrdered)
		if top.Is(status.Promotable) && !guest.Is(status.Migratable) && r.s.c.IsRunByQuorate() {
			orderTasks(guest, taskStop, top, taskPromote, relOrdered)
		}
		return false
	}
	return true
}

// scheduleProbe creates a probe and orders the resource's start after it.
func (r *rsc) scheduleProbe(n *node, top *rsc) {
	a := r.taskAction(taskMonitor, n, false)
	a.clear(optional)
	if r.s.canProbeAtOnce(n) {
		a.set(beforeReconnect)
	}
	if r.needsReprobe(n) {
		r.prepareReprobe(a, n)
	}
	r.orderProbeAndUnfencing(n, a)
	if !r.activeOn(n) {
		a.meta.set("op_target_rc", "7")
	} else if r.Role == status.RolePromoted {
		a.meta.set("op_target_rc", "8")
	}
	if top.Variant != status.Clone {
		top = r
	}
	rel := relOrdered
	if !a.is(runnable) && len(top.ActiveOn) == 0 {
		rel |= relUnrunnableFirstBlocks
	}
	r.s.addOrdering(ordering{first: r, firstAction: a, then: top, thenKey: top.key(taskStart), rel: rel})
	r.s.addOrdering(ordering{first: r, firstAction: a, then: top, thenKey: r.key(taskReload), rel: relOrdered})
}

// orderProbes orders probes before the actions that depend on their results.
func (s *scheduler) orderProbes() {
	for _, r := range s.rscs {
		s.orderProbesOf(r)
	}
	s.extendStopOrderingsToProbes()
}

func (s *scheduler) orderProbesOf(r *rsc) {
	if r.Variant != status.Primitive {
		for _, k := range r.children {
			s.orderProbesOf(k)
		}
		return
	}
	for _, probe := range r.findTask(taskMonitor, nil, false) {
		for _, after := range slices.Backward(probe.after) {
			orderProbeBeforeStarts(probe, after)
			s.walk++
			orderProbeBeforeRestarts(probe, after.action, s.walk)
		}
		orderMonitorsAfterReprobe(probe)
	}
}

func orderProbeBeforeStarts(probe *action, after *orderingEdge) {
	b := after.action
	if b.rsc == nil || b.rsc.Variant <= status.Group || probe.is(runnable) || after.rel.is(relUnrunnableFirstBlocks) ||
		probe.rsc.top() != b.rsc ||
		b.task != taskStart {
		return
	}
	for _, v := range slices.Backward(b.after) {
		then := v.action
		if then.rsc == nil || len(then.rsc.ActiveOn) > 0 || then.rsc.top() != b.rsc || then.task != taskStart {
			continue
		}
		order(probe, then, relOrdered|relUnrunnableFirstBlocks)
	}
}

// orderProbeBeforeRestarts delays restarts that a probe's result might make unnecessary. It finds the resources whose
// restart is caused by the probed resource. Those resources may stop only after the probe.
//
// If no probe could find such a resource by way of an action, the action is marked so that later searches skip it.
func orderProbeBeforeRestarts(probe, after *action, walk int) {
	if probe.rsc == nil || probe.rsc.Variant != status.Primitive || probe.task != taskMonitor || after.walk == walk ||
		after.restartsNothing {
		return
	}
	after.s.steps++
	after.walk = walk
	r := after.rsc
	restartsNothing := true
	if r.isVariant(status.Primitive) {
		task := ""
		switch after.task {
		case taskStart:
			task = taskStop
		case taskPromote:
			task = taskDemote
		}
		if task != "" {
			for _, then := range r.findTask(task, nil, false) {
				restartsNothing = false
				if !then.is(pseudo) && r != probe.rsc {
					order(probe, then, relOrdered)
				}
			}
		}
	}
	interleave := false
	var goesWith *rsc
	if r != nil && r.Variant > status.Group {
		interleave = value.True(r.Meta["interleave"])
		if interleave {
			goesWith = findPairedInstance(probe.rsc, r, status.RoleUnknown, false, "")
		}
	}
	for _, w := range slices.Backward(after.after) {
		chained := w.action.rsc
		implied := w.rel.is(relFirstImpliesThen)
		if !implied && (r == nil || chained == nil || chained.Variant > status.Group || chained.parent != r) {
			continue
		}
		if implied || probe.rsc.parent != r && (!interleave || goesWith == chained) {
			orderProbeBeforeRestarts(probe, w.action, walk)
		}
		restartsNothing = restartsNothing && w.action.restartsNothing
	}
	after.restartsNothing = restartsNothing
}

// extendStopOrderingsToProbes extends orderings to probes: if an action waits for a resource to
// stop, the action also waits for the resource's probes.
func (s *scheduler) extendStopOrderingsToProbes() {
	for _, o := range s.orderings {
		if o.rel == 0 || o.first == nil || o.first == o.then || o.thenAction == nil && o.thenKey == "" {
			continue
		}
		if o.firstAction != nil && o.firstAction.task != taskStop ||
			o.firstAction == nil && !strings.HasSuffix(o.firstKey, "_stop_0") {
			continue
		}
		if o.then != nil && o.first.launcher == o.then {
			if o.thenAction != nil && o.thenAction.task == taskStop ||
				o.thenAction == nil && strings.HasSuffix(o.thenKey, "_stop_0") {
				continue
			}
		}
		rel := relOrdered | o.rel&(relIfFirstUnmigratable|relIfOnSameNode)
		if o.rel == relIfRequiredOnSameNode || o.rel == relIfOnSameNodeOrTarget {
			rel = o.rel
		}
		probes := o.first.findTask(taskMonitor, nil, false)
		var thens []*action
		if o.thenAction != nil {
			thens = []*action{o.thenAction}
		} else if o.then != nil {
			thens = o.then.find(o.thenKey, nil)
		}
		for _, p := range probes {
			for _, t := range thens {
				if probeNeeded(p, t) {
					order(p, t, rel)
				}
			}
		}
	}
}

func probeNeeded(probe, then *action) bool {
	if then.task == taskFence && probe.node == then.node && then.meta.get("stonith_action") == "on" {
		return false
	}
	return then.task != taskShutdown || probe.node == nil || then.node == nil || probe.node == then.node
}
