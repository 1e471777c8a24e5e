// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"

	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// The stay type says why a resource keeps running while its node stops the other resources
// without a DC.
type stay int

const (
	// The value "goes" means that the resource has to be stopped.
	goes stay = iota
	// untilShutdown marks the resources that may run without quorum: fence devices, and resources with
	// requires=nothing.
	untilShutdown
	// unmanaged marks the resources that are unmanaged or in maintenance mode.
	unmanaged
)

// readStays determines which resources keep running, using the scheduler's interpretation of the
// configuration. A resource that is no longer configured is stopped.
func (l *Node) readStays() {
	l.stays = map[string]stay{}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return // no CIB
	}
	node := c.FindNode(l.Cfg.Name)
	maintenance := value.True(l.Seen.Attr(l.UUID(), "maintenance")) || node != nil && value.True(node.Attrs["maintenance"])
	names := l.unprobed()
	for _, r := range l.mayRun() {
		names = append(names, r.ID)
	}
	for _, id := range names {
		base, _, _ := strings.Cut(id, ":")
		conf := c.FindResource(base, status.MatchBasename)
		switch {
		case conf == nil:
		case maintenance || !conf.Is(status.Managed):
			l.stays[id] = unmanaged
		case conf.Is(status.FenceDevice) || !conf.Any(status.NeedsQuorum|status.NeedsFencing|status.NeedsUnfencing):
			l.stays[id] = untilShutdown
		}
	}
}

// isLeft reports whether an active resource is left for this node to stop without a DC.
func (l *Node) isLeft(rsc string) bool {
	if l.fenced || l.withdrawing || l.draining() && l.alone {
		return l.stays[rsc] != unmanaged
	}
	return l.stays[rsc] == goes
}
