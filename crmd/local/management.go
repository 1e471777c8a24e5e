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

// noteManaged records in the history whether each of the given resources is managed; see
// [history.Node.SetManaged]. A resource counts as unmanaged if it is in maintenance or is not configured.
func (l *machine) noteManaged(ids []string) {
	if l.Root == nil {
		return
	}
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall, LocationOnly: true})
	if err != nil {
		return
	}
	maintenance := l.isInMaintenance(c, l.uuid, l.name) || l.inheritsMaintenance()
	for _, id := range ids {
		conf := findConfigured(c, id)
		l.history.SetManaged(id, !maintenance && conf != nil && conf.Is(status.Managed))
	}
}

// isInMaintenance reports whether the whole cluster or the given node is in maintenance.
func (l *machine) isInMaintenance(c *status.Cluster, uuid, name string) bool {
	return l.Options.Bool("maintenance-mode") || l.hasMaintenanceAttr(c, uuid, name)
}

// inheritsMaintenance reports whether the scheduler treats this machine as being in maintenance. A remote or guest
// node also counts as being in maintenance if its connection resource is unmanaged. Whether the connection
// resource is unmanaged can depend on the cluster node that runs it.
func (l *machine) inheritsMaintenance() bool {
	c, err := status.Unpack(l.Root, status.Settings{Now: l.Now.Wall})
	if err != nil {
		return false
	}
	node := c.FindNode(l.name)
	return node != nil && node.Maintenance
}
