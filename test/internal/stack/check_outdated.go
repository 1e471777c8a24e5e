// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
)

// waitsForCurrentCIB reports whether the DC is allowed to delay recovery because its CIB might
// be outdated. Three conditions must hold:
//   - The configuration requires a majority of the nodes for quorum.
//   - At most half of the CIB daemons are in the ring.
//   - The status on every healthy node shows that recovery is blocked.
//
// A CIB daemon with a new or replaced disk is not counted, because the disk might lack writes
// that the node once acknowledged.
func (w *world) waitsForCurrentCIB(able []*machine) bool {
	ring := able[0].bus.ring
	configured, replicas := 0, 0
	for _, m := range w.nodes {
		if !m.configured {
			continue
		}
		configured++
		if slices.Contains(ring.members, m.bus) && m.procs[cibDaemon].running() && !m.disk.replaced && !m.disk.isNew {
			replicas++
		}
	}
	if 2*replicas > configured || w.cfg.twoNode() || w.recovery.setting("option-no-quorum-policy") == "ignore" {
		return false
	}
	return !slices.ContainsFunc(able, func(m *machine) bool { return !showsOutdatedCIB(m.cib.core.Root()) })
}

// showsOutdatedCIB reports whether crm_mon would show "Recovery Blocked" for a CIB.
func showsOutdatedCIB(root *etree.Element) bool {
	dc := document.Get(root, "dc-uuid")
	return dc != "" && len(attrs.Find(root, attrs.Place{Scope: attrs.ScopeStatus, NodeID: dc, Name: crmd.AttrOutdatedCIB})) > 0
}

// missingStop applies while the DC waits for an up-to-date CIB. It looks for a disabled resource that is still running.
// The DC must stop disabled resources even while it waits, unless a node has to be fenced first. The function returns a
// description of the problem and the resource's name, or empty strings if there is no problem.
func (w *world) missingStop(able []*machine) (kind, what string) {
	awaitsFencing := func(m *machine) bool { return m.fencingStatus.lost || m.fencingStatus.lastingCause != "" }
	if slices.ContainsFunc(w.machines, awaitsFencing) || slices.ContainsFunc(w.cfg.resources, w.isLeftFailed) {
		return "", ""
	}
	for _, r := range w.cfg.resources {
		runs := func(m *machine) bool {
			for _, s := range m.services { // map order does not affect the result
				if s.spec == r && !s.leaked {
					return true
				}
			}
			return false
		}
		if w.recovery.setting(r.name+"-target-role") == "Stopped" && slices.ContainsFunc(able, runs) {
			return "a disabled resource is not stopped", r.name
		}
	}
	return "", ""
}
