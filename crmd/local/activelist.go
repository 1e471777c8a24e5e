// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/internal/activelist"
	"github.com/quorate/quorate/pengine/status"
)

// unconfigured returns those of the given resources that have been deleted from the configuration. The cleanup
// command needs this distinction. When an administrator cleans up a deleted resource, usually in maintenance mode,
// the cluster stops tracking the resource and leaves it running. If a deleted resource loses its history in any
// other way, the resource still counts as active, and the cluster stops it.
func (l *machine) unconfigured(ids []string) []string {
	if l.Root == nil {
		return nil
	}
	config, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		if base := status.StripInstance(id); base != id {
			id = base + ":0" // An instance beyond clone-max counts as configured if the clone is configured.
		}
		if owner, _, isAddress := strings.Cut(id, "-ip-"); isAddress && isBundle(config.FindResource(owner, status.MatchExact)) {
			return true // The IP address of a removed replica counts as configured if the bundle still exists.
		}
		return config.IsConfigured(id, true) // A resource that has moved into a bundle is still configured.
	})
}

func isBundle(r *status.Resource) bool { return r != nil && r.Bundle != nil }

// shownAsActive returns the set of resources that the CIB shows as possibly active here.
func (l *machine) shownAsActive() map[string]bool {
	lrm, shown := document.Child(l.NodeState(l.uuid), "lrm"), map[string]bool{}
	for _, e := range activelist.Parse(document.Get(lrm, activelist.Attr)) {
		shown[e.ID] = true
	}
	for r := range document.All(lrm, "lrm_resource") {
		if history.MayRun(r) {
			shown[document.ID(r)] = true
		}
	}
	return shown
}
