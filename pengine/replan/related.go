// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replan

import (
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/transition/graph"
)

// relations divides resources into sets of related resources, using a union-find forest. Two resources are related if
// one affects the placement or order of the other. A remote node, guest node or container is in the same set as the
// resource that creates it.
type relations struct {
	parent map[string]string
	// The "bundles" field holds the IDs of all bundles. The resources that a bundle creates implicitly are recognized
	// by their names, which begin with the bundle's ID.
	bundles []string
	// The "configured" field holds the IDs of the explicitly configured resources.
	configured map[string]bool
	// expansions maps each template and tag to the resources that it expands to in a
	// constraint.
	expansions map[string][]string
}

// capacityResource is the name of a dummy resource that links all resources with utilization
// attributes into one set. Those resources are related because they compete for node capacity. The
// dummy is used only if the placement strategy considers utilization.
const capacityResource = "\x00capacity"

// findRelations computes the sets of related resources. The members of a group, clone or bundle
// are related, and so are the resources in one order or colocation constraint. A guest
// node or a resource is related to its container. If the placement strategy uses utilization, all
// resources that have utilization are also related.
func findRelations(cib *etree.Element) *relations {
	r := &relations{parent: map[string]string{}, configured: map[string]bool{}, expansions: map[string][]string{}}
	conf := document.Resolved(cib, document.Child(cib, "configuration"))
	counts := false
	for p := range document.All(document.Child(conf, "crm_config"), "nvpair") {
		if document.Get(p, "name") == "placement-strategy" && document.Get(p, "value") != "default" {
			counts = true
		}
	}
	for top := range document.Children(document.Child(conf, "resources"), "") {
		if top.Tag == "bundle" {
			r.addBundle(document.ID(top))
		}
		if top.Tag != "template" {
			r.readResource(top, counts)
		}
	}
	for t := range document.Children(document.Child(conf, "resources"), "template") {
		if counts && document.Child(t, "utilization") != nil {
			for _, made := range r.expansions[document.ID(t)] {
				r.join(made, capacityResource)
			}
		}
	}
	r.readContainers(document.Child(conf, "resources"))
	for t := range document.Children(document.Child(conf, "tags"), "tag") {
		for ref := range document.Children(t, "obj_ref") {
			r.expansions[document.ID(t)] = append(r.expansions[document.ID(t)], document.ID(ref))
		}
	}
	for c := range document.Children(document.Child(conf, "constraints"), "") {
		if c.Tag == "rsc_colocation" || c.Tag == "rsc_order" {
			r.readConstraint(c)
		}
	}
	return r
}

// Related returns the candidates that are related to any of the given resources. Resources are related if groups,
// containers or constraints tie their placement or order together.
func Related(cib *etree.Element, candidates, resources []string) []string {
	if len(candidates) == 0 {
		return nil
	}
	r, sets := findRelations(cib), map[string]bool{}
	for _, name := range resources {
		sets[r.setOf(name)] = true
	}
	return slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return !sets[r.setOf(name)] })
}

// addBundle records a bundle. If one bundle's ID is a prefix of another's, as with "web" and "web-ip", the two
// bundles are treated as related. The reason is that the name of an implicit resource does not always show which
// of the two bundles created it.
func (r *relations) addBundle(id string) {
	for _, other := range r.bundles {
		if strings.HasPrefix(id, other+"-") || strings.HasPrefix(other, id+"-") {
			r.join(other, id)
		}
	}
	r.bundles = append(r.bundles, id)
}

func (r *relations) readResource(top *etree.Element, capacityCounts bool) {
	for e := range document.All(top, "") {
		switch e.Tag {
		case "primitive", "group", "clone", "master", "bundle":
			r.configured[document.ID(e)] = true
			r.join(document.ID(top), document.ID(e))
			if t := document.Get(e, "template"); t != "" {
				r.expansions[t] = append(r.expansions[t], document.ID(e))
			}
		case "utilization":
			if capacityCounts {
				r.join(document.ID(top), capacityResource)
			}
		}
	}
}

// readContainers records the relations of container resources. A container is related to its guest node, and to each
// resource that runs inside the container. These relations come from the meta-attributes "remote-node" and "container",
// which a resource might inherit from a template.
func (r *relations) readContainers(resources *etree.Element) {
	for top := range document.Children(resources, "") {
		owners := []string{document.ID(top)}
		if top.Tag == "template" {
			owners = r.expansions[document.ID(top)]
		}
		for set := range document.All(top, "meta_attributes") {
			for pair := range document.Children(set, "nvpair") {
				if name := document.Get(pair, "name"); name != "remote-node" && name != "container" {
					continue
				}
				for _, owner := range owners {
					r.join(owner, document.Get(pair, "value"))
				}
			}
		}
	}
}

// readConstraint puts all resources that a constraint refers to into the same set.
func (r *relations) readConstraint(c *etree.Element) {
	var names []string
	for _, at := range []string{"rsc", "with-rsc", "first", "then"} {
		names = append(names, document.Get(c, at))
	}
	for ref := range document.All(c, "resource_ref") {
		names = append(names, document.ID(ref))
	}
	first, seen := "", map[string]bool{"": true}
	for len(names) > 0 {
		name := names[0]
		names = names[1:]
		if seen[name] {
			continue
		}
		seen[name] = true
		if first == "" {
			first = name
		}
		r.join(first, name)
		names = append(names, r.expansions[name]...)
	}
}

func (r *relations) join(a, b string) {
	if a, b = r.root(a), r.root(b); a != b {
		r.parent[b] = a
	}
}

func (r *relations) root(name string) string {
	for {
		up, has := r.parent[name]
		if !has {
			return name
		}
		name = up
	}
}

// setOf returns the name that identifies a set of related resources. The argument names any member
// of the set: a resource, a remote node or a guest node.
func (r *relations) setOf(name string) string {
	name, _, _ = strings.Cut(name, ":")
	if _, has := r.parent[name]; has || r.configured[name] {
		return r.root(name)
	}
	// The guest node of a bundle replica is normally named after the bundle. If another resource already has that
	// name, the node is named after the bundle's primitive instead, with the prefix "pcmk-internal-".
	if primitive, ok := strings.CutPrefix(name, "pcmk-internal-"); ok {
		return r.root(primitive)
	}
	for _, b := range r.bundles {
		if strings.HasPrefix(name, b+"-") {
			return r.root(b)
		}
	}
	return r.root(name)
}

// affectedSets returns the sets of related resources that an action affects. The result includes
// the set of the action's resource. If the action runs on a remote or guest node, the result also
// includes that node's set.
func (r *relations) affectedSets(a *graph.Action) []string {
	var list []string
	if a.Primitive != nil {
		list = append(list, r.setOf(a.Primitive.ID))
	}
	if a.RouterNode != "" && a.RouterNode != a.OnNode {
		list = append(list, r.setOf(a.OnNode))
	}
	return list
}
