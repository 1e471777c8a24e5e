// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
)

// GotMetadata handles the metadata of an agent on this node, which is XML text.
func (l *Node) GotMetadata(name lrmd.Agent, text string, err error) {
	l.storeMetadata(name, text, err)
	l.resumeReloads(l.machine, name)
}

// resumeReloads runs or refuses the reloads that have waited for an agent's metadata.
func (l *Node) resumeReloads(m *machine, name lrmd.Agent) {
	for _, rsc := range slices.Sorted(maps.Keys(m.reloads)) {
		switch held := m.reloads[rsc]; {
		case held.agent != name:
		case !l.obeys(held.from) || l.conflictsWithSelfStop(&held.order.Action):
			m.dropReload(rsc, "the DC's reload request became obsolete while the agent's metadata was being read")
		default:
			delete(m.reloads, rsc)
			m.invokeNow(held.order, hold.Permit{})
		}
	}
}
