// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"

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
// without a DC. It reads the configuration as the scheduler does. A resource that is no longer
// configured is stopped.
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
	for _, id := range names {
		base, _, _ := strings.Cut(id, ":")
		conf := c.FindResource(base, status.MatchBasename)
		switch {
		case conf == nil:
		case maintenance || !conf.Is(status.Managed):
			l.exemptions[id] = exemptUnmanaged
		case conf.Is(status.FenceDevice) || !conf.Any(status.NeedsQuorum|status.NeedsFencing|status.NeedsUnfencing):
			l.exemptions[id] = exemptUntilShutdown
		}
	}
}

// mustStop reports whether this node must stop the given active resource when it stops its
// resources without a DC.
func (l *Node) mustStop(rsc string) bool {
	if l.fenced || l.withdrawing || l.isShuttingDown() && l.alone {
		return l.exemptions[rsc] != exemptUnmanaged
	}
	return l.exemptions[rsc] == notExempt
}
