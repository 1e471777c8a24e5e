// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// A Choice is a filter that selects nodes or resources by name. The zero Choice selects everything.
type Choice struct {
	some  bool
	names []string
}

// Has reports whether the filter selects the name.
func (c Choice) Has(name string) bool { return !c.some || slices.Contains(c.names, name) }

// Everything reports whether the filter selects everything.
func (c Choice) Everything() bool { return !c.some }

// ChooseNodes selects the node with the given name, or the nodes with that tag. The names "" and
// "*" select all nodes.
func ChooseNodes(c *status.Cluster, name string) Choice {
	if name == "" || name == "*" {
		return Choice{}
	}
	if n := c.FindNode(name); n != nil {
		return Choice{true, []string{n.Name}}
	}
	out := Choice{some: true}
	for _, member := range c.Tags[name] {
		n := c.FindNodeID(member)
		if n == nil {
			n = c.FindNode(member)
		}
		if n != nil {
			out.names = append(out.names, n.Name)
		}
	}
	return out
}

// ChooseResources selects the resource with the given name, or the resources with that tag. The
// names "" and "*" select all resources. A name with a colon selects one clone instance.
func ChooseResources(c *status.Cluster, name string) Choice {
	if name == "" || name == "*" {
		return Choice{}
	}
	if r := c.FindResource(name, status.MatchHistory|status.MatchBasename); r != nil {
		if !strings.Contains(name, ":") {
			name = r.PrintableID()
		}
		return Choice{true, []string{name}}
	}
	out := Choice{some: true}
	for _, member := range c.Tags[name] {
		if r := c.FindResource(member, status.MatchHistory|status.MatchBasename); r != nil {
			out.names = append(out.names, r.PrintableID())
		}
	}
	return out
}

// selectsByID reports whether the filter names the resource itself, rather than an ancestor or a
// descendant.
func (c Choice) selectsByID(r *status.Resource) bool { return c.Has(r.PrintableID()) || c.Has(r.ID) }

// Takes reports whether the filter selects the resource or one of its descendants. If the
// withAncestors argument is true, it also returns true if the filter selects an ancestor.
func (c Choice) Takes(r *status.Resource, withAncestors bool) bool {
	if c.selectsByID(r) || r.Variant == status.Clone && c.Has(document.ID(r.ChildXML)) {
		return true
	}
	parts := r.Children
	if r.Variant == status.BundleVariant {
		parts = nil
		for _, rep := range r.Bundle.Replicas {
			parts = append(parts, rep.Parts()...)
		}
	}
	if slices.ContainsFunc(parts, func(k *status.Resource) bool { return c.Takes(k, false) }) {
		return true
	}
	switch {
	case !withAncestors || r.Parent == nil:
		return false
	case r.Variant == status.Group:
		return c.Has(r.Top(false).PrintableID())
	}
	return c.Takes(r.Top(true), false)
}

// passesNodeFilter reports whether a resource passes the node filter. A resource passes if it is
// inactive or runs on a selected node.
func (o Options) passesNodeFilter(r *status.Resource) bool {
	if o.Nodes.Everything() || !r.Active(false) {
		return true
	}
	return slices.ContainsFunc(r.Nodes(false), func(n *status.Node) bool { return o.Nodes.Has(n.Name) })
}

// shownMembers returns the members of a group that should be shown. A member is shown if the resource filter names
// it. If the filter selects the whole group, every active member is shown too.
func (o Options) shownMembers(r *status.Resource) []*status.Resource {
	whole := o.Resources.selectsByID(r)
	var out []*status.Resource
	for _, k := range r.Children {
		taken, present := o.Resources.Takes(k, false), o.Inactive || k.Active(false)
		if taken && !o.Resources.Everything() || (taken || whole) && present {
			out = append(out, k)
		}
	}
	return out
}
