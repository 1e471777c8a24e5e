// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// Resources writes the list of resources.
func Resources(t List, c *status.Cluster, o Options) {
	if o.ByNode && !o.Inactive {
		return // active resources are shown in the node list
	}
	head, none := "Active Resources", "No active resources"
	switch {
	case o.ByNode:
		head, none = "Inactive Resources", "No inactive resources"
	case o.Inactive:
		head, none = "Full List of Resources", "No resources"
	}
	t.Begin(head)
	shown := o.Brief && !o.ByNode && writeBrief(t, o.selectForBrief(c.Resources), o.Inactive, !o.Alone)
	for _, r := range c.Resources {
		if o.shouldList(r) {
			shown = Resource(t, r, o) || shown
		}
	}
	if !shown {
		t.Item(none)
	}
	t.End()
}

// shouldList reports whether a top-level resource belongs in the list of resources.
func (o Options) shouldList(r *status.Resource) bool {
	all, part := r.Active(true), r.Active(false)
	switch {
	case r.Is(status.Removed) && !all:
		return false
	case o.ByNode:
		return !all
	case o.Brief && r.Variant == status.Primitive:
		return false
	case !part:
		return o.Inactive
	}
	return o.passesNodeFilter(r)
}

// Resource writes a resource and its descendants, and reports whether there was anything to show.
func Resource(t List, r *status.Resource, o Options) bool {
	switch {
	case !o.Resources.Takes(r, true):
		return false
	case r.Variant == status.Group:
		return group(t, r, o)
	case r.Variant == status.Clone:
		return clone(t, r, o)
	case r.Variant == status.BundleVariant:
		return bundle(t, r, o)
	case value.True(r.Meta["internal_rsc"]) && !o.Implicit:
		return false
	}
	t.Item(Line(r, o))
	return true
}

// Line returns the status line of a primitive.
func Line(r *status.Resource, o Options) string {
	n := r.CurrentNode()
	if n == nil {
		n = r.PendingNode
	}
	return Primitive(r, r.PrintableID(), n, o)
}

// Role returns the role to show for a resource. A started promotable instance is shown as
// Unpromoted.
func Role(r *status.Resource) status.Role {
	if r.Role == status.RoleStarted && r.Top(false).Is(status.Promotable) {
		return status.RoleUnpromoted
	}
	return r.Role
}

var pendingWords = map[string]string{
	"start": "Starting", "stop": "Stopping", "migrate_to": "Migrating", "migrate_from": "Migrating",
	"promote": "Promoting", "demote": "Demoting",
}

// State returns the text for a resource's state, which is normally its role. If the boolean
// argument is true and an operation is in progress, the text describes that operation instead, such
// as "Starting".
func State(r *status.Resource, pending bool) string {
	if w := pendingWords[r.PendingAction]; pending && w != "" {
		return w
	}
	return Role(r).String()
}

// Primitive returns the status line of a primitive, using the given name and node.
func Primitive(r *status.Resource, name string, n *status.Node, o Options) string {
	if n == nil {
		n = r.LockNode
	}
	several := len(r.ActiveOn) > 1
	if several || o.Alone {
		n = nil
	}
	var b strings.Builder
	b.WriteString(name + "\t(" + r.Agent() + "):\t")
	if r.Is(status.Removed) {
		b.WriteString(" ORPHANED")
	}
	if r.Is(status.Failed) {
		b.WriteString(" FAILED")
		if role := Role(r); role > status.RoleUnpromoted {
			b.WriteString(" " + role.String())
		}
	} else {
		b.WriteString(" " + State(r, o.Pending))
	}
	if n != nil {
		b.WriteString(" " + n.Name)
	}
	if Role(r) == status.RoleStopped {
		on := ""
		if n != nil {
			on = n.Name
		}
		if f := r.Cluster.FailedProbe(r, on); f != nil {
			b.WriteString(" (" + f.Exit.String() + ") ")
		}
	}
	if f := statusAnnotations(r, n, o); len(f) > 0 {
		b.WriteString(" (" + strings.Join(f, ", ") + ")")
	}
	o.Descriptions = o.Descriptions || several
	b.WriteString(o.description(r))
	if several && !o.Alone {
		b.WriteString(" [")
		for _, a := range r.ActiveOn {
			b.WriteString(" " + a.Name)
		}
		b.WriteString(" ]")
	}
	return b.String()
}

// statusAnnotations returns the annotations for a resource's status line, such as "disabled".
func statusAnnotations(r *status.Resource, n *status.Node, o Options) []string {
	var f []string
	if n != nil && !n.Online && n.Unclean {
		f = append(f, "UNCLEAN")
	}
	if n != nil && n == r.LockNode {
		f = append(f, "LOCKED")
	}
	if o.Pending && r.PendingAction == "monitor" {
		f = append(f, "Monitoring")
	}
	target := r.Meta["target-role"]
	switch status.ParseRole(target) {
	case status.RoleStopped:
		f = append(f, "disabled")
	case status.RoleUnpromoted:
		if r.Top(false).Is(status.Promotable) {
			f = append(f, "target-role:"+target)
		}
	}
	switch {
	case r.Is(status.Blocked):
		f = append(f, "blocked")
	case r.Is(status.InMaintenance):
		f = append(f, "maintenance")
	case !r.Is(status.Managed):
		f = append(f, "unmanaged")
	}
	if r.Is(status.IgnoreFailure) {
		f = append(f, "failure ignored")
	}
	return f
}

func remarks(r *status.Resource, words ...string) string {
	if r.Disabled() {
		words = append(words, "disabled")
	}
	if r.Is(status.InMaintenance) {
		words = append(words, "maintenance")
	} else if !r.Is(status.Managed) {
		words = append(words, "unmanaged")
	}
	if len(words) == 0 {
		return ""
	}
	return " (" + strings.Join(words, ", ") + ")"
}

// description returns the resource's description in parentheses, or "" if it has none or
// descriptions are not shown.
func (o Options) description(r *status.Resource) string {
	d := document.Get(r.XML, "description")
	if d == "" || !o.Descriptions && !o.Alone {
		return ""
	}
	return " (" + d + ")"
}
