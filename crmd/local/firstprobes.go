// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
)

// A node cannot consider itself idle until each resource has been probed there. The init system may have started the
// service, or it may have been running before it was added to the configuration.

// firstProbes holds the IDs of the configured primitives and bundles. The value is true once the DC has been idle with
// that resource, which shows that the DC needs no further probes of it.
type firstProbes map[string]bool

// noteNewResources brings the [firstProbes] up to date with the configuration.
func (l *Node) noteNewResources() {
	next := firstProbes{}
	for _, tag := range []string{"primitive", "bundle"} {
		for r := range document.All(document.Section(l.Root, "resources"), tag) {
			next[document.ID(r)] = l.firstProbes[document.ID(r)]
		}
	}
	l.firstProbes = next
}

// endFirstProbes handles the announcement that the DC is idle. The DC probes only the nodes that have joined.
func (l *Node) endFirstProbes() {
	for id := range l.firstProbes {
		l.firstProbes[id] = l.firstProbes[id] || l.joined > 0
	}
}

// awaitsFirstProbe reports whether the first probe of some resource may still be due on this node. Bundles, unique clones
// and resources without probes have no result under their own ID, so they count until the DC is idle. Any running probe
// counts too, because the DC may have been idle with an earlier configuration than this node has seen.
func (l *Node) awaitsFirstProbe() bool {
	for _, op := range l.accepted {
		if op.Action == "monitor" && op.Interval == 0 {
			return true
		}
	}
	for id, hasEnded := range l.firstProbes {
		if hasEnded {
			continue
		}
		if r := l.history.Resource(id); r == nil || r.Last() == nil || history.IsPending(r.Last()) {
			return true
		}
	}
	return false
}
