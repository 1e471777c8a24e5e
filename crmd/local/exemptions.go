// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/crmd/internal/selfstop"
	"github.com/quorate/quorate/internal/value"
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

// findExemptions determines which resources keep running when this node stops its resources
// without a DC. It reads the configuration as the scheduler does.
func (l *Node) findExemptions() {
	l.exemptions = map[string]exemption{}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return // no CIB
	}
	node := c.FindNode(l.Cfg.Name)
	maintenance := value.True(l.Seen.Attr(l.UUID(), "maintenance")) || node != nil && value.True(node.Attrs["maintenance"])
	names := l.unprobedResources()
	for _, r := range l.possiblyActive() {
		names = append(names, r.ID)
	}
	hasOrphans := false
	for _, id := range names {
		base, _, _ := strings.Cut(id, ":")
		conf := c.FindResource(base, status.MatchBasename)
		switch {
		case maintenance || conf != nil && !conf.Is(status.Managed):
			l.exemptions[id] = exemptUnmanaged
		case conf == nil:
			hasOrphans = true
		case runsWithoutQuorum(conf):
			l.exemptions[id] = exemptUntilShutdown
		}
	}
	if hasOrphans {
		l.exemptOrphans()
	}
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

// exemptOrphans exempts the deleted resources that the scheduler would leave running.
func (l *Node) exemptOrphans() {
	host := selfstop.Node{UUID: l.uuid, Name: l.name}
	for _, r := range l.possiblyActive() {
		host.Active = append(host.Active, selfstop.Resource{ID: r.ID, Agent: r.Agent})
	}
	for _, id := range selfstop.UnmanagedOrphans(l.Root, host, l.Now.Wall) {
		l.exemptions[id] = exemptUnmanaged
	}
}

// findPrerequisites returns the operation keys of the actions that must precede the required stops. Those actions run
// even if their resources need no quorum, because a resource must stop before the resources that it depends on.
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
	if l.fenced || l.withdrawing || l.isShuttingDown() && l.alone {
		return l.exemptions[rsc] != exemptUnmanaged
	}
	return l.exemptions[rsc] == notExempt
}
