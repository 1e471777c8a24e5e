// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/pengine/status"
)

// This file finds the resources that a node has to stop on its own, and asks the scheduler for a plan.

// planStops asks the scheduler how to stop the resources that may be active.
func (l *Node) planStops() {
	s := &l.selfStop
	s.waiting, s.open, s.outdated = nil, map[int]bool{}, false
	host := l.describeForStop(l.machine)
	host.Active = append(host.Active, l.describeUnprobed()...)
	host.StopsFrozen = l.isRecoveredWithoutFencing()
	if s.ignoresUnmanaged {
		host.Active = slices.DeleteFunc(host.Active, func(r selfstop.Resource) bool { return l.exemptions[r.ID] == exemptUnmanaged })
	}
	if l.Root == nil || len(host.Active) == 0 {
		return
	}
	var guests []selfstop.Node
	for _, name := range slices.Sorted(maps.Keys(l.remotes)) {
		if m := l.guestToStop(name); m != nil {
			guests = append(guests, l.describeForStop(m))
		}
	}
	g, err := selfstop.Plan(l.Root, host, guests, l.Now.Wall)
	if err != nil {
		l.Log(step.Error, "cannot compute a stop order; stopping resources in the reverse order of their starts instead",
			"error", err.Error())
		return
	}
	s.waiting, s.prerequisites = g.Synapses, l.findPrerequisites(host)
	for _, synapse := range g.Synapses {
		for i, a := range synapse.Actions {
			s.open[a.ID] = true
			if m := l.stoppingMachine(a.OnNode); m != nil {
				synapse.Actions[i] = m.underRunningName(a)
			}
		}
	}
	l.holdUnplanned(host.Active)
}

// isRecoveredWithoutFencing reports whether other nodes may start this node's resources without fencing it first. That
// is the case if fencing is disabled, or if this node has already been fenced.
func (l *Node) isRecoveredWithoutFencing() bool {
	return l.IsFenced || !l.Options.Bool("stonith-enabled")
}

// holdUnplanned keeps a configured resource running if the scheduler has planned no stop for it, for example
// because a blocked resource depends on it. Leaving a resource running is safe only if the other nodes have to
// fence this node before they start the resource elsewhere.
func (l *Node) holdUnplanned(active []selfstop.Resource) {
	if l.isRecoveredWithoutFencing() {
		return
	}
	planned := map[string]bool{}
	for _, id := range l.waitingStops() {
		planned[status.StripInstance(id)] = true
	}
	for _, r := range active {
		if !planned[status.StripInstance(r.ID)] && (l.primitive(r.ID) != nil || l.inBundle(r.ID)) {
			l.selfStop.held[r.ID] = true
		}
	}
}

// waitingStops returns this node's resources whose stop is in the transition graph but has not been initiated yet.
func (l *Node) waitingStops() []string {
	var ids []string
	for _, synapse := range l.selfStop.waiting {
		for _, a := range synapse.Actions {
			if a.Operation == "stop" && a.Primitive != nil && a.OnNode == l.name {
				ids = append(ids, a.Primitive.ID)
			}
		}
	}
	return ids
}

// describeForStop describes the resources of a machine for the scheduler.
func (l *Node) describeForStop(m *machine) selfstop.Node {
	n := selfstop.Node{UUID: m.uuid, Name: m.name}
	for _, r := range m.possiblyActive() {
		n.Active = append(n.Active, selfstop.Resource{
			ID:           r.ID,
			Agent:        r.Agent,
			Promoted:     r.MayBePromoted(),
			SkipDemotion: l.selfStop.notDemoted[placedResource{m.name, r.ID}] || r.HasIncompleteStop(),
			StopFailed:   m == l.machine && l.isStopBlocked(r),
		})
	}
	return n
}

// isStopBlocked reports whether a resource's stop has failed and will not be tried again.
func (l *Node) isStopBlocked(r *history.Resource) bool {
	failedEarlier := r.HasIncompleteStop() && !history.IsPending(r.Last())
	return l.selfStop.failed[r.ID] || failedEarlier && !l.mustStop(r.ID)
}

// describeUnprobed describes the unprobed resources for the scheduler. Only their names are
// known, so their agents come from the configuration, and promotable instances are assumed to be
// promoted.
func (l *Node) describeUnprobed() []selfstop.Resource {
	names := l.unprobedResources()
	if len(names) == 0 {
		return nil
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return nil
	}
	var list []selfstop.Resource
	for _, id := range names {
		if conf := c.FindResource(status.StripInstance(id), status.MatchBasename); conf != nil {
			promotable := conf.Top(false).Is(status.Promotable)
			list = append(list, selfstop.Resource{ID: id, Agent: history.AgentOf(conf.XML), Promoted: promotable})
		}
	}
	return list
}

// stoppingMachine returns the machine with the given name. The name must be that of this node, or of a guest node whose
// resources have to be stopped. Otherwise the result is nil.
func (l *Node) stoppingMachine(name string) *machine {
	if name == l.name {
		return l.machine
	}
	return l.guestToStop(name)
}

// guestToStop returns the machine of the named guest node if the guest's resources must be stopped before its
// container, and nil otherwise. It also returns nil if the guest is unreachable or a stop inside it has failed. In
// those cases, stopping the container is what stops the guest's resources.
func (l *Node) guestToStop(name string) *machine {
	r, connection := l.remotes[name], l.history.Resource(name)
	if r == nil || !r.guest || !r.live || connection == nil || l.selfStop.failedGuests[name] {
		return nil
	}
	if container := connection.Container(); !l.isActive(container) || !l.mustStop(container) {
		return nil
	}
	return r.machine
}
