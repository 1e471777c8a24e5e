// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched

import (
	"slices"

	"github.com/quorate/quorate/pengine/status"
)

func (b bundleVariant) actionFlags(a *action, n *node) actionFlags {
	if k := b.bundle.child; k != nil {
		switch primitiveTask(k, a.task) {
		case "no_action", taskNotify, taskNotified, taskPromote, taskPromoted, taskDemote, taskDemoted:
			return collectiveFlags(a, k.children, n)
		}
	}
	parts := b.instances()
	if k := b.bundle.child; k != nil && (a.task == taskStop || a.task == taskStopped) && b.s.c.IsRunByQuorate() {
		// An instance of the bundle's primitive might be running outside the replicas, for example directly on a host.
		// The bundle's stop is not complete until that instance has stopped too.
		parts = slices.Concat(parts, slices.DeleteFunc(slices.Clone(k.children), func(r *rsc) bool { return !r.Is(status.Removed) }))
		// The bundle's stop must also wait for a managed instance that runs in an unmanaged container. Normally the
		// bundle waits only for its containers, because stopping a container also stops the instance inside. The
		// cluster never stops an unmanaged container, so the bundle has to wait for the instance's own stop instead.
		for _, rep := range b.bundle.replicas {
			if !rep.container.Is(status.Managed) && rep.child.Is(status.Managed) {
				parts = append(parts, rep.child)
			}
		}
	}
	flags := collectiveFlags(a, parts, n)
	if b.isCompletedStart(a) && !slices.ContainsFunc(b.bundle.child.children, b.willRun) {
		a.clear(runnable)
		flags &^= runnable
	}
	return flags
}

// isCompletedStart reports whether the action signals that the primitive inside a bundle's containers has started.
// In a Quorate cluster, the bundle's "running" pseudo action has that meaning. In Pacemaker, "running" means only
// that the containers have started, so the result is always false for a CIB that comes from Pacemaker.
func (r *rsc) isCompletedStart(a *action) bool {
	return a.task == taskStarted && r.bundle != nil && r.bundle.child != nil && r.s.c.IsRunByQuorate()
}

// willRun reports whether an instance of the bundle's primitive can be running after the
// transition. It returns false for an unmanaged instance whose container stops. The instance
// goes down with the container, and the cluster does not start an unmanaged instance again.
func (b bundleVariant) willRun(instance *rsc) bool {
	return instance.canStart() && !slices.ContainsFunc(b.bundle.replicas, func(rep *replica) bool {
		if rep.child != instance || instance.Is(status.Managed) {
			return false
		}
		_, ends := rep.container.roleChange(taskStop)
		return ends
	})
}

// canStart reports whether a primitive has a runnable start action. That includes the optional start of
// a primitive that is already running.
func (r *rsc) canStart() bool {
	return slices.ContainsFunc(r.findTask(taskStart, nil, false), func(a *action) bool { return a.is(runnable) })
}

// restartsInReplicaFor reports whether a dependent resource on node n is affected by a restart of a bundle's primitive.
// The rule is the same as for a clone: the dependent is affected if no instance keeps running, or if the instance on n
// starts or restarts. The receiver must be the bundle's "running" action, and the argument "then" is the dependent's
// action.
func (a *action) restartsInReplicaFor(then *action, n *node) bool {
	if a.rsc == nil || !a.rsc.isCompletedStart(a) || then.rsc == nil || then.rsc.Top(true) == a.rsc.Resource {
		return false
	}
	return a.restoresRoleFor(then) || slices.ContainsFunc(a.rsc.bundle.replicas, func(rep *replica) bool {
		if n == nil || rep.container.node() != n {
			return false
		}
		_, ends := rep.child.roleChange(taskStop)
		return ends && rep.child.regainsRole(taskStop) || len(rep.child.gainsOfRole(taskStop)) > 0
	})
}

func (b bundleVariant) updateOrdered(first, then *action, n *node, flags, filter actionFlags, rel relation) changedActions {
	return b.s.updateInstances(first, then, n, flags, filter, rel) | b.blockInstances(first, then, flags, rel)
}

// blockInstances handles a bundle whose start or promotion is ordered after an unrunnable
// action. It blocks the start or promotion of the clone instances inside the bundle's
// containers. If the ordering is asymmetrical, it skips the instances that are already started
// or promoted.
//
// Pacemaker blocks only the containers, which misses two cases. An ordering on a promotion has
// no effect, because containers are never promoted. An asymmetrical ordering leaves running
// containers alone, so the instances can still start in them.
func (b bundleVariant) blockInstances(first, then *action, flags actionFlags, rel relation) changedActions {
	applies := then.task == taskPromote || then.task == taskStart && rel.is(relAsymmetric)
	if !applies || then.rsc != b.rsc || b.bundle.child == nil {
		return 0
	}
	if rel&(relUnrunnableFirstBlocks|relAsymmetric) == 0 || flags.is(runnable) || !b.s.c.IsRunByQuorate() {
		return 0
	}
	var ch changedActions
	for _, instance := range b.bundle.child.primitives() {
		for _, a := range instance.findTask(then.task, nil, false) {
			if !a.is(runnable) || rel.is(relAsymmetric) && a.is(optional) {
				continue
			}
			a.clearFlagDueTo(runnable, first)
			ch |= changedThen
			for _, out := range slices.Backward(a.after) {
				b.s.update(out.action)
			}
		}
	}
	return ch
}

func (b bundleVariant) applyLocation(l *location) {
	b.applyOwnLocation(l)
	for _, rep := range b.bundle.replicas {
		rep.container.v.applyLocation(l)
		if rep.ip != nil {
			rep.ip.v.applyLocation(l)
		}
	}
	if k := b.bundle.child; k != nil && (l.role == status.RoleUnpromoted || l.role == status.RolePromoted) {
		k.v.applyLocation(l)
		k.locations = append(k.locations, l)
	}
}

func (b bundleVariant) addToGraph() {
	if b.bundle.child != nil {
		b.bundle.child.v.addToGraph()
	}
	for _, rep := range b.bundle.replicas {
		for _, k := range rep.hostResources() {
			k.v.addToGraph()
		}
	}
}

func (b bundleVariant) createProbe(n *node) bool {
	r, any := b.rsc, false
	for _, rep := range r.bundle.replicas {
		if rep.ip != nil && rep.ip.v.createProbe(n) {
			any = true
		}
		if rep.child != nil && rep.Node == n && rep.child.v.createProbe(n) {
			any = true
		}
		c := rep.container
		if c.v.createProbe(n) {
			any = true
			if r.bundle.limit == 1 {
				b.orderStartsAfterProbe(rep)
			}
		}
		if rep.remote == nil || !rep.remote.v.createProbe(n) {
			continue
		}
		if probe := rep.remote.latestAction(rep.remote.key(taskMonitor), "", n); probe != nil {
			any = true
			if rep.remote.isReportedBy(n) {
				// The replica's connection resource has no history on this node, but the node reports that the
				// connection might still be active. Probe the connection at once, without waiting for the container.
				// Otherwise the scheduler could run after the container's probe but before the connection's probe. The
				// scheduler would then see a running container without a connection, and would fence the replica as
				// lost.
				continue
			}
			b.s.addOrdering(ordering{
				first:      c,
				firstKey:   c.key(taskStart),
				then:       rep.remote,
				thenAction: probe,
				rel:        relNestedRemoteProbe,
			})
		}
	}
	return any
}

// orderStartsAfterProbe makes a bundle's other containers wait for the probe of one replica's container. A container
// waits only if it is going to start on the probed node.
func (b bundleVariant) orderStartsAfterProbe(probed *replica) {
	for _, rep := range b.bundle.replicas {
		if rep != probed {
			b.s.addOrdering(ordering{
				first: probed.container, firstKey: probed.container.key(taskMonitor),
				then: rep.container, thenKey: rep.container.key(taskStart), rel: relOrdered | relIfOnSameNode,
			})
		}
	}
}

func (b bundleVariant) graphMeta(*attrSet) {}

func (b bundleVariant) addUtilization(orig *rsc, all []*rsc, sum map[string]string) {
	if b.has(unassigned) && len(b.bundle.replicas) > 0 {
		b.bundle.replicas[0].container.v.addUtilization(orig, all, sum)
	}
}

func (b bundleVariant) shutdownLock() {}

func (b bundleVariant) changes() []Change {
	var out []Change
	for _, rep := range b.bundle.replicas {
		for _, k := range append(rep.hostResources(), rep.child) {
			if k != nil {
				out = append(out, k.v.changes()...)
			}
		}
	}
	if b.bundle.child != nil {
		for _, k := range b.bundle.child.children {
			if k.Is(status.Removed) {
				out = append(out, k.v.changes()...)
			}
		}
	}
	return out
}
