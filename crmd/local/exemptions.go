// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// An exemption is the reason why a resource keeps running when its node stops resources without a
// DC.
type exemption int

const (
	// notExempt means that the resource has to be stopped.
	notExempt exemption = iota
	// exemptUntilShutdown marks the resources that may run without quorum: fence devices, and
	// resources with requires=nothing.
	exemptUntilShutdown
	// exemptUnmanaged marks the resources that are unmanaged or in maintenance mode.
	exemptUnmanaged
)

// findExemptions determines which resources keep running when this node stops its resources without a DC. It
// interprets the configuration in the same way as the scheduler.
func (l *Node) findExemptions() {
	l.exemptions = map[string]exemption{}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return // no CIB
	}
	held := l.heldResources()
	unmanaged := l.findUnmanaged(c, l.uuid, l.name, held)

	for _, r := range held {
		switch conf := findConfigured(c, r.ID); {
		case unmanaged[r.ID]:
			l.exemptions[r.ID] = exemptUnmanaged
		case conf != nil && runsWithoutQuorum(conf):
			l.exemptions[r.ID] = exemptUntilShutdown
		}
	}
}

// heldResources returns the resources that may be active on this node.
func (l *Node) heldResources() []selfstop.Resource {
	var held []selfstop.Resource
	for _, id := range l.unprobedResources() {
		held = append(held, selfstop.Resource{ID: id})
	}
	for _, r := range l.possiblyActive() {
		held = append(held, selfstop.Resource{ID: r.ID, Agent: r.Agent})
	}
	return held
}

// findUnmanaged returns the set of a node's resources that the scheduler would not manage. The set can include
// resources that have been deleted from the configuration.
func (l *Node) findUnmanaged(c *status.Cluster, uuid, name string, held []selfstop.Resource) map[string]bool {
	maintenance := l.hasMaintenanceAttr(c, uuid, name)
	unmanaged := map[string]bool{}
	host := selfstop.Node{UUID: uuid, Name: name}
	hasOrphans := false
	for _, r := range held {
		conf := findConfigured(c, r.ID)
		unmanaged[r.ID] = maintenance || conf != nil && !conf.Is(status.Managed)
		hasOrphans = hasOrphans || conf == nil
		if r.Agent != (lrmd.Agent{}) {
			host.Active = append(host.Active, r)
		}
	}
	if hasOrphans && !maintenance {
		for _, id := range selfstop.UnmanagedOrphans(l.Root, host, l.Now.Wall) {
			unmanaged[id] = true
		}
	}
	return unmanaged
}

func (l *machine) hasMaintenanceAttr(c *status.Cluster, uuid, name string) bool {
	node := c.FindNode(name)
	return value.True(l.Seen.Attr(uuid, "maintenance")) || node != nil && value.True(node.Attrs["maintenance"])
}

// findConfigured returns the configured resource for an ID, or nil. The ID may have a clone instance suffix, such as
// ":0".
func findConfigured(c *status.Cluster, id string) *status.Resource {
	base, _, _ := strings.Cut(id, ":")
	return c.FindResource(base, status.MatchBasename)
}

func runsWithoutQuorum(r *status.Resource) bool {
	return r.Is(status.FenceDevice) || !r.Any(status.NeedsQuorum|status.NeedsFencing|status.NeedsUnfencing)
}

// needsQuorum reports whether a resource is configured and may run only with quorum.
func (l *Node) needsQuorum(rsc string) bool {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return false
	}
	conf := c.FindResource(status.StripInstance(rsc), status.MatchBasename)
	return conf != nil && !runsWithoutQuorum(conf)
}

// findPrerequisites returns the operation keys of the actions that must finish before this node runs its required
// stops. Ordering constraints determine these actions. For example, suppose that resource A needs no quorum but
// depends on resource B, and that B must be stopped. The stop of A is then a prerequisite.
func (l *Node) findPrerequisites(host selfstop.Node) map[string]bool {
	needsNoQuorum := func(r selfstop.Resource) bool { return l.exemptions[r.ID] == exemptUntilShutdown && !l.mustStop(r.ID) }
	if !slices.ContainsFunc(host.Active, needsNoQuorum) {
		return nil
	}
	return selfstop.Prerequisites(l.Root, host, l.mustStop, l.Now.Wall)
}

// mustStop reports whether this node must stop the given active resource when it stops its
// resources without a DC.
func (l *Node) mustStop(rsc string) bool {
	if l.IsFenced || l.withdrawing || l.isShuttingDown() && l.alone {
		return l.exemptions[rsc] != exemptUnmanaged
	}
	return l.exemptions[rsc] == notExempt
}
