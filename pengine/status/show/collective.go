// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package show

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

func group(t List, r *status.Resource, o Options) bool {
	var words []string
	if !o.Inactive && !r.Active(true) && r.Active(false) {
		words = append(words, inactiveMembers(r))
	}
	l := lazyList{List: t, header: "Resource Group: " + r.ID + remarks(r, words...) + o.description(r)}
	if o.Brief {
		writeBrief(&l, o.selectForBrief(r.Children), true, !o.Alone)
	} else {
		for _, k := range o.shownMembers(r) {
			Resource(&l, k, o)
		}
	}
	return l.finish()
}

func inactiveMembers(r *status.Resource) string {
	n := 0
	for _, k := range r.Children {
		if !k.Active(true) {
			n++
		}
	}
	if n == 1 {
		return "1 member inactive"
	}
	return strconv.Itoa(n) + " members inactive"
}

// instanceLists holds the instances of a clone, grouped by how they are shown.
type instanceLists struct {
	full              []*status.Resource
	promoted, started []string
	stopped           map[string]string // the state to show, keyed by instance ID or node name
}

func clone(t List, r *status.Resource, o Options) bool {
	in := instanceLists{stopped: map[string]string{}}
	whole := o.Resources.selectsByID(r)
	for _, k := range r.Children {
		if o.passesNodeFilter(k) && o.Resources.Takes(k, whole) {
			in.classify(r, k, o)
		}
	}
	var words []string
	if r.Is(status.Promotable) {
		words = append(words, "promotable")
	}
	if r.Is(status.Unique) {
		words = append(words, "unique")
	}
	l := lazyList{
		List:   t,
		header: "Clone Set: " + r.ID + " [" + document.ID(r.ChildXML) + "]" + remarks(r, words...) + o.description(r),
	}
	inside := o
	inside.Resources = Choice{} // the instances have already been filtered
	for _, k := range in.full {
		Resource(&l, k, inside)
	}
	if !o.Detail {
		in.write(&l, r, o)
		if o.Inactive {
			l.start() // show the header even if the clone has no instances
		}
	}
	return l.finish()
}

// classify adds an instance to the list in which it should be shown.
func (in *instanceLists) classify(r, k *status.Resource, o Options) {
	part := k.Active(false)
	switch {
	case o.Detail,
		r.Is(status.Unique) && (part || !r.Is(status.Removed)),
		o.Pending && !r.Is(status.Unique) && k.PendingAction != "" && k.PendingAction != "probe":
		in.full = append(in.full, k)
	case r.Is(status.Unique):
	case !part:
		if !k.Is(status.Removed) && o.Inactive {
			in.stopped[k.ID] = "Stopped"
		}
	case anyPart(k, status.Removed), !allParts(k, status.Managed), anyPart(k, status.Failed), !k.Active(true):
		in.full = append(in.full, k)
	default:
		nodes := k.Nodes(false)
		switch {
		case len(nodes) != 1 || !nodes[0].Online && nodes[0].Unclean:
			in.full = append(in.full, k)
		case !o.Nodes.Has(nodes[0].Name):
		case k.State(true) > status.RoleUnpromoted:
			in.promoted = append(in.promoted, nodes[0].Name)
		default:
			in.started = append(in.started, nodes[0].Name)
		}
	}
}

func anyPart(r *status.Resource, f status.Flags) bool {
	return r.Is(f) || slices.ContainsFunc(r.Children, func(k *status.Resource) bool { return anyPart(k, f) })
}

func allParts(r *status.Resource, f status.Flags) bool {
	return r.Is(f) && !slices.ContainsFunc(r.Children, func(k *status.Resource) bool { return !allParts(k, f) })
}

func sorted(names []string) string {
	slices.SortStableFunc(names, status.CompareNames)
	return "[ " + strings.Join(names, " ") + " ]"
}

func configuredRole(r *status.Resource) status.Role {
	v, has := r.Meta["target-role"]
	if !has && len(r.Children) > 0 {
		v = r.Children[0].Meta["target-role"]
	}
	return status.ParseRole(v)
}

func (in *instanceLists) write(t List, r *status.Resource, o Options) {
	if len(in.promoted) > 0 {
		t.Item("Promoted: " + sorted(in.promoted))
	}
	if len(in.started) > 0 {
		word := "Started: "
		if r.Is(status.Promotable) {
			word = "Unpromoted: "
			if configuredRole(r) == status.RoleUnpromoted {
				word = "Unpromoted (target-role): "
			}
		}
		t.Item(word + sorted(in.started))
	}
	if !o.Inactive {
		return
	}
	if active := len(in.promoted) + len(in.started); !r.Is(status.Unique) && r.CloneMax > active {
		in.stopped = stoppedOn(r, o)
	}
	byState := map[string][]string{}
	var states []string
	for name, state := range in.stopped { // any order: sorted below
		if byState[state] == nil {
			states = append(states, state)
		}
		byState[state] = append(byState[state], name)
	}
	slices.Sort(states)
	for _, state := range states {
		t.Item(state + ": " + sorted(byState[state]))
	}
}

// stoppedOn finds the nodes on which the clone has no active instance. It maps each of those nodes
// to a state text such as "Stopped (disabled)".
func stoppedOn(r *status.Resource, o Options) map[string]string {
	out := map[string]string{}
	for _, n := range r.Cluster.Nodes {
		if r.Allowed.On(n) == nil && (r.Allowed.Len() > 0 || !r.Probed.Has(n)) || slices.Contains(r.ActiveOn, n) ||
			!o.Nodes.Has(n.Name) {
			continue
		}
		out[n.Name] = "Stopped"
		if configuredRole(r) == status.RoleStopped {
			out[n.Name] = "Stopped (disabled)"
		}
		if f := r.Cluster.FailedProbe(r, n.Name); f != nil {
			out[n.Name] = "Stopped (" + f.Exit.String() + ")"
		}
	}
	return out
}

func bundle(t List, r *status.Resource, o Options) bool {
	set, unique := "", ""
	if len(r.Bundle.Replicas) > 1 {
		set = " set"
	}
	if r.Is(status.Unique) {
		unique = " (unique)"
	}
	l := lazyList{
		List:   t,
		header: fmt.Sprintf("Container bundle%s: %s [%s]%s%s", set, r.ID, r.Bundle.Image, unique, o.description(r)),
	}
	if r.Is(status.InMaintenance) {
		l.header += " (maintenance)"
	} else if !r.Is(status.Managed) {
		l.header += " (unmanaged)"
	}
	whole := o.Resources.selectsByID(r)
	for _, rep := range r.Bundle.Replicas {
		parts := o.replicaParts(rep, whole)
		switch {
		case !o.passesNodeFilter(rep.Container):
		case o.Implicit || !whole && len(parts) > 0:
			if len(r.Bundle.Replicas) > 1 {
				l.Item("Replica[" + strconv.Itoa(rep.Offset) + "]")
			}
			l.Begin("")
			inside := o
			inside.Implicit = true
			for _, k := range parts {
				Resource(&l, k, inside)
			}
			l.End()
		case whole:
			l.Item(replicaLine(rep, o))
		}
	}
	return l.finish()
}

// replicaParts returns those resources of a bundle replica that pass the resource filter. The
// boolean argument is true if the filter selects the whole bundle.
func (o Options) replicaParts(rep *status.BundleReplica, whole bool) []*status.Resource {
	return slices.DeleteFunc(rep.Parts(), func(k *status.Resource) bool { return !o.Resources.Takes(k, whole) })
}

// replicaLine returns the status line of a bundle replica.
func replicaLine(rep *status.BundleReplica, o Options) string {
	shown, named := rep.Child, rep.Remote
	if shown == nil {
		shown = rep.Container
	}
	if named == nil {
		named = rep.Container
	}
	name := named.PrintableID()
	if rep.Address != "" {
		name += " (" + rep.Address + ")"
	}
	return Primitive(shown, name, rep.Container.CurrentNode(), o)
}
