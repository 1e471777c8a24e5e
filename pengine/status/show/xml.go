// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"slices"
	"strconv"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

// formatWithZone formats a time with its UTC offset, for XML output.
func formatWithZone(t time.Time) string {
	if _, offset := t.Zone(); offset == 0 {
		return t.Format("2006-01-02 15:04:05Z")
	}
	return t.Format("2006-01-02 15:04:05 -07:00")
}

func yes(b bool) string { return strconv.FormatBool(b) }

// element creates an element from pairs of attribute names and values. Nil values are omitted.
func element(tag string, pairs ...any) *etree.Element {
	e := document.New(tag)
	for i := 0; i+1 < len(pairs); i += 2 {
		name, _ := pairs[i].(string)
		switch v := pairs[i+1].(type) {
		case string:
			document.Set(e, name, v)
		case bool:
			document.Set(e, name, yes(v))
		case int:
			document.Set(e, name, strconv.Itoa(v))
		case *string:
			if v != nil {
				document.Set(e, name, *v)
			}
		}
	}
	return e
}

// optionalEntry returns a map entry as a value for [element], or nil if the entry does not exist.
func optionalEntry(table map[string]string, name string) *string {
	if v, ok := table[name]; ok {
		return &v
	}
	return nil
}

// XML returns the cluster state as XML elements: the nodes, the resources and the other sections
// that the options select.
func XML(c *status.Cluster, o Options) []*etree.Element {
	out := []*etree.Element{o.NodesXML(c)}
	for _, e := range []*etree.Element{
		ResourcesXML(c, o), when(o.Attributes, func() *etree.Element { return AttributesXML(c, o) }),
		when(o.FailCounts, func() *etree.Element { return historyXML(c) }),
		when(o.FailCounts, func() *etree.Element { return FailuresXML(ShownFailures(c)) }),
	} {
		if e != nil {
			out = append(out, e)
		}
	}
	return out
}

func when(on bool, make func() *etree.Element) *etree.Element {
	if !on {
		return nil
	}
	return make()
}

// NodesXML returns the element that lists the selected nodes.
func (o Options) NodesXML(c *status.Cluster) *etree.Element {
	list := document.New("nodes")
	for _, n := range c.Nodes {
		if !o.Nodes.Has(n.Name) {
			continue
		}
		health, kind := "green", "member"
		switch h := c.Health(n); {
		case h < 0:
			health = "red"
		case h == 0:
			health = "yellow"
		}
		if n.Remote {
			kind = "remote"
		}
		e := element("node", "name", n.Name, "id", string(n.ID), "online", n.Online, "standby", n.Standby,
			"standby_onfail", n.StandbyOnFail, "maintenance", n.Maintenance, "pending", n.Pending, "unclean", n.Unclean,
			"health", health, "feature_set", featureSet(n), "shutdown", n.Shutdown, "expected_up", n.ExpectedUp,
			"is_dc", n == c.DC, "resources_running", len(n.Running), "type", kind)
		if n.IsGuest() {
			document.Set(e, "id_as_resource", n.Connection.Launcher.ID)
		}
		if o.ByNode {
			alone := o
			alone.Alone = true
			for _, r := range n.Running {
				addIfNotNil(e, ResourceXML(r, alone))
			}
		}
		list.AddChild(e)
	}
	return list
}

// featureSet returns the feature set of an online cluster node, and nil for any other node.
func featureSet(n *status.Node) *string {
	if !n.Online || !n.ExpectedUp || n.Remote {
		return nil
	}
	set, ok := n.Attrs["#feature-set"]
	if !ok {
		set = "<3.15.1"
	}
	return &set
}

// addIfNotNil appends the child e unless it is nil.
func addIfNotNil(to, e *etree.Element) {
	if e != nil {
		to.AddChild(e)
	}
}

// ResourcesXML returns the element that lists the resources, or nil if there are none.
func ResourcesXML(c *status.Cluster, o Options) *etree.Element {
	o.Brief = false
	if o.ByNode && !o.Inactive {
		return nil
	}
	var list *etree.Element
	for _, r := range c.Resources {
		if !o.shouldList(r) {
			continue
		}
		if list == nil {
			list = document.New("resources")
		}
		addIfNotNil(list, ResourceXML(r, o))
	}
	return list
}

// ResourceXML returns the element for a resource and its descendants, or nil if none of them is
// selected.
func ResourceXML(r *status.Resource, o Options) *etree.Element {
	switch {
	case !o.Resources.Takes(r, true):
		return nil
	case r.Variant == status.Group:
		return groupXML(r, o)
	case r.Variant == status.Clone:
		return cloneXML(r, o)
	case r.Variant == status.BundleVariant:
		return bundleXML(r, o)
	}
	return primitiveXML(r, o)
}

func (o Options) descriptionXML(r *status.Resource) *string {
	if !o.Alone && !o.Descriptions {
		return nil
	}
	return optionalAttr(r.XML, "description")
}

func groupXML(r *status.Resource, o Options) *etree.Element {
	shown := o.shownMembers(r)
	if len(shown) == 0 {
		return nil
	}
	e := element("group", "id", r.ID, "number_resources", len(r.Children)-slices.Index(r.Children, shown[0]),
		"maintenance", r.Is(status.InMaintenance), "managed", r.Is(status.Managed), "disabled", r.Disabled(),
		"description", o.descriptionXML(r))
	for _, k := range shown {
		addIfNotNil(e, ResourceXML(k, o))
	}
	return e
}

func cloneXML(r *status.Resource, o Options) *etree.Element {
	target := optionalEntry(r.Meta, "target-role")
	if target == nil && len(r.Children) > 0 {
		target = optionalEntry(r.Children[0].Meta, "target-role")
	}
	e := element("clone", "id", r.ID, "multi_state", r.Is(status.Promotable), "unique", r.Is(status.Unique),
		"maintenance", r.Is(status.InMaintenance), "managed", r.Is(status.Managed), "disabled", r.Disabled(),
		"failed", r.Is(status.Failed), "failure_ignored", r.Is(status.IgnoreFailure), "target_role", target,
		"description", o.descriptionXML(r))
	whole, inside := o.Resources.selectsByID(r), o
	inside.Resources = Choice{}
	for _, k := range r.Children {
		if o.passesNodeFilter(k) && o.Resources.Takes(k, whole) {
			addIfNotNil(e, ResourceXML(k, inside))
		}
	}
	if len(e.Child) == 0 {
		return nil
	}
	return e
}

func primitiveXML(r *status.Resource, o Options) *etree.Element {
	e := element("resource", "id", r.PrintableID(), "resource_agent", r.Agent(), "role", State(r, o.Pending),
		"target_role", optionalEntry(r.Meta, "target-role"), "active", r.Active(true), "orphaned", r.Is(status.Removed),
		"removed", r.Is(status.Removed), "blocked", r.Is(status.Blocked), "maintenance", r.Is(status.InMaintenance),
		"managed", r.Is(status.Managed), "failed", r.Is(status.Failed), "failure_ignored", r.Is(status.IgnoreFailure),
		"nodes_running_on", len(r.ActiveOn))
	if o.Pending && r.PendingAction == "monitor" {
		document.Set(e, "pending", "Monitoring")
	}
	if r.LockNode != nil {
		document.Set(e, "locked_to", r.LockNode.Name)
	}
	if d := o.descriptionXML(r); d != nil {
		document.Set(e, "description", *d)
	}
	for _, n := range r.ActiveOn {
		e.AddChild(element("node", "name", n.Name, "id", string(n.ID), "cached", n.Online))
	}
	return e
}

func bundleXML(r *status.Resource, o Options) *etree.Element {
	e := element("bundle", "id", r.ID, "type", r.Bundle.Agent, "image", r.Bundle.Image, "unique", r.Is(status.Unique),
		"maintenance", r.Is(status.InMaintenance), "managed", r.Is(status.Managed), "failed", r.Is(status.Failed),
		"description", o.descriptionXML(r))
	whole := o.Resources.selectsByID(r)
	for _, rep := range r.Bundle.Replicas {
		parts := o.replicaParts(rep, whole)
		if !o.passesNodeFilter(rep.Container) || len(parts) == 0 {
			continue
		}
		re := element("replica", "id", rep.Offset)
		for _, k := range parts {
			addIfNotNil(re, ResourceXML(k, o))
		}
		e.AddChild(re)
	}
	if len(e.Child) == 0 {
		return nil
	}
	return e
}

// AttributesXML returns the element that lists the node attributes, or nil if there are none.
func AttributesXML(c *status.Cluster, o Options) *etree.Element {
	list := document.New("node_attributes")
	for _, n := range c.Nodes {
		attrs := Attributes(n)
		if len(attrs) == 0 || !o.Nodes.Has(n.Name) {
			continue
		}
		ne := element("node", "name", n.Name)
		for _, a := range attrs {
			e := element("attribute", "name", a.Name, "value", a.Value)
			if a.Ping {
				document.Set(e, "expected", strconv.Itoa(a.Expected))
			}
			ne.AddChild(e)
		}
		list.AddChild(ne)
	}
	if len(list.Child) == 0 {
		return nil
	}
	return list
}

func historyXML(c *status.Cluster) *etree.Element {
	all := Failures(c)
	if len(all) == 0 {
		return nil
	}
	list := document.New("node_history")
	for _, f := range all {
		if len(f.List) == 0 {
			continue
		}
		ne := element("node", "name", f.Node.Name)
		for _, r := range f.List {
			e := element("resource_history", "id", r.ID, "orphan", "false", "removed", "false",
				"migration-threshold", int(r.Threshold), "fail-count", int(r.Count))
			if !r.Last.IsZero() {
				document.Set(e, "last-failure", r.Last.Format(time.ANSIC))
			}
			ne.AddChild(e)
		}
		list.AddChild(ne)
	}
	return list
}

// FailuresXML returns the element that lists the given failures, or nil if there are none.
func FailuresXML(shown []*status.FailedOp) *etree.Element {
	if len(shown) == 0 {
		return nil
	}
	list := document.New("failures")
	for _, f := range shown {
		key, reason := "op_key", f.Reason
		if _, ok := document.Lookup(f.XML, "operation_key"); !ok {
			key = "id"
		}
		if _, ok := document.Lookup(f.XML, "exit-reason"); !ok {
			reason = "none"
		}
		e := element("failure", key, f.Key, "node", f.Node.Name, "exitstatus", f.Exit.String(), "exitreason", reason,
			"exitcode", int(f.Exit), "call", optionalAttr(f.XML, "call-id"), "status", execText(f.Status))
		if at, ok := lastChange(f); ok && at.Unix() > 0 {
			document.Set(e, "last-rc-change", formatWithZone(at))
			for _, p := range [][2]string{{"queued", "queue-time"}, {"exec", "exec-time"}} {
				if v, has := document.Lookup(f.XML, p[1]); has {
					document.Set(e, p[0], v)
				}
			}
			document.Set(e, "interval", strconv.FormatUint(uint64(f.IntervalMS), 10))
			document.Set(e, "task", f.Task)
		}
		list.AddChild(e)
	}
	return list
}

// optionalAttr returns an XML attribute as a value for [element], or nil if it is not set.
func optionalAttr(e *etree.Element, name string) *string {
	if v, ok := document.Lookup(e, name); ok {
		return &v
	}
	return nil
}
