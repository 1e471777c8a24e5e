// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"maps"
	"slices"
	"strconv"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// overrideManagement changes an outdated configuration so that it agrees with [Node.Managed]. The arguments node and
// transient are the elements that hold the node's permanent and transient attributes.
func overrideManagement(conf, node, transient *etree.Element, managed map[string]bool) {
	for _, id := range slices.Sorted(maps.Keys(managed)) {
		resources := child(conf, "resources")
		primitive := document.ByID(resources, "primitive", status.StripInstance(id))
		if primitive != nil {
			setManaged(primitive, managed[id])
		}
		if !managed[id] {
			continue
		}
		overrideOption(child(conf, "crm_config"), "cluster_property_set", "maintenance-mode", "false")
		overrideOption(node, "instance_attributes", "maintenance", "false")
		overrideOption(transient, "instance_attributes", "maintenance", "false")
		for e := primitive; e != nil && e.Parent() != resources; e = e.Parent() {
			setManaged(e.Parent(), true)
		}
	}
}

// setManaged sets the meta-attributes that decide whether a resource is managed. If the resource is a group or clone,
// the meta-attributes of its members stay unchanged.
func setManaged(resource *etree.Element, managed bool) {
	for set := range document.Children(resource, "meta_attributes") {
		for _, pair := range slices.Collect(document.Children(set, "nvpair")) {
			if name := document.Get(pair, "name"); name == "is-managed" || name == "maintenance" {
				set.RemoveChild(pair)
			}
		}
	}
	id := "self-stop-" + document.ID(resource)
	set := document.Add(resource, "meta_attributes", "id", id)
	document.Add(set, "nvpair", "id", id+"-is-managed", "name", "is-managed", "value", strconv.FormatBool(managed))
	document.Add(set, "nvpair", "id", id+"-maintenance", "name", "maintenance", "value", "false")
}
