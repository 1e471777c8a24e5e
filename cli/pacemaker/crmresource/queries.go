// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/statusview"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/pengine/status"
)

// list shows all resources.
func (k *invocation) list() error {
	v := k.view(statusview.Options{Sections: statusview.SecResources, Inactive: true, RscOnly: true})
	if k.o.as == "xml" {
		list := document.New("resources")
		for _, r := range k.c.Resources {
			list.AddChild(v.ResourceXML(r))
		}
		k.body = []*etree.Element{list}
		return nil
	}
	if len(k.c.Resources) == 0 {
		k.io.Printf("  * No resources\n")
		return exit.Silent(exit.NoSuch)
	}
	v.Text(k.io.Stdout)
	return nil
}

// listRaw lists the primitives' ids.
func (k *invocation) listRaw() error {
	var names []string
	for r := range k.primitives() {
		names = append(names, r.ID)
	}
	if len(names) == 0 {
		k.printProgress("No resources")
		return exit.Silent(exit.NoSuch)
	}
	k.printNames(plainList("resource names", names), "item", names)
	return nil
}

// listForCTS lists the resources and the colocations in the format that Pacemaker's cluster test suite parses.
func (k *invocation) listForCTS() error {
	for _, r := range k.c.Resources {
		k.printForCTS(r)
	}
	for e := range document.Children(document.Section(k.root, "constraints"), "rsc_colocation") {
		words := []string{"Constraint", e.Tag}
		for _, name := range []string{"id", "rsc", "with-rsc", "score", "rsc-role", "with-rsc-role"} {
			words = append(words, cmp.Or(document.Get(e, name), "NA"))
		}
		k.printProgress("%s", strings.Join(words, " "))
	}
	return nil
}

// printForCTS prints a line for a resource and for each of its descendants. The flags are those that the test suite
// reads, with Pacemaker's bit values.
func (k *invocation) printForCTS(r *status.Resource) {
	parent, host, needsQuorum, flags := "NA", "NA", 1, 0
	if r.Parent != nil {
		parent = r.Parent.ID
	}
	if n := r.CurrentNode(); n != nil {
		host = n.Name
	}
	class := cmp.Or(document.Get(r.XML, "class"), "(null)")
	if class == "stonith" {
		needsQuorum = 0
	}
	for flag, bit := range map[status.Flags]int{status.Removed: 0x1, status.Managed: 0x2, status.Unique: 0x20} {
		if r.Is(flag) {
			flags |= bit
		}
	}
	k.printProgress("Resource: %s %s %s %s %s %s %s %s %d %d %#.16x", r.XML.Tag, r.ID, cmp.Or(r.HistoryID, r.ID), parent,
		cmp.Or(document.Get(r.XML, "provider"), "NA"), class, cmp.Or(document.Get(r.XML, "type"), "(null)"),
		host, needsQuorum, flags, flags)
	for _, child := range r.Children {
		k.printForCTS(child)
	}
}

// primitives yields all primitives in order.
func (k *invocation) primitives() func(func(*status.Resource) bool) {
	return func(yield func(*status.Resource) bool) {
		for _, r := range k.c.Resources {
			for _, p := range resource.Primitives(r) {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// listOperations prints the operation history. For --list-operations, it omits the operations that ran before a
// resource's most recent start.
func (k *invocation) listOperations() error {
	list := document.New("operations")
	for state := range document.Children(document.Child(k.c.Root, "status"), "node_state") {
		n := k.c.FindNodeID(document.Get(state, "id"))
		if n == nil || k.n != nil && n != k.n {
			continue
		}
		for e := range document.Children(document.At(state, "lrm", "lrm_resources"), "lrm_resource") {
			r := k.c.FindResource(document.ID(e), status.MatchAnonBasename)
			if r == nil || k.r != nil && r.XMLID() != k.r.XMLID() {
				continue
			}
			ops, start, stop := status.SortedHistory(e)
			for i, op := range ops {
				if k.o.verb == "list-operations" && (start < stop && document.Get(op, "rc-code") != "7" || i < start) {
					continue
				}
				k.showOperation(list, r, n, op)
			}
		}
	}
	if k.o.as == "xml" && len(list.Child) > 0 {
		k.body = []*etree.Element{list}
	}
	return nil
}

func (k *invocation) showOperation(list *etree.Element, r *status.Resource, n *status.Node, op *etree.Element) {
	code, _ := strconv.Atoi(document.Get(op, "op-status"))
	// An old history entry has no operation_key attribute. Its ID is the operation key.
	key := cmp.Or(document.Get(op, "operation_key"), document.ID(op))
	call, rc, state := document.Get(op, "call-id"), document.Get(op, "rc-code"), outcome.Status(code).String()
	changed, took := "", document.Get(op, "exec-time")
	if sec, err := strconv.ParseInt(document.Get(op, "last-rc-change"), 10, 64); err == nil && sec > 0 {
		changed = time.Unix(sec, 0).Format(time.ANSIC)
	}
	if k.o.as != "xml" {
		when := ""
		if changed != "" {
			when = fmt.Sprintf(", last-rc-change='%s', exec=%sms", changed, took)
		}
		k.io.Printf("%s: %s (node=%s, call=%s, rc=%s%s): %s\n",
			k.view(statusview.Options{RscOnly: true}).PrimitiveText(r), key, n.Name, call, rc, when, state)
		return
	}
	agent := document.Get(r.XML, "class") + ":" + document.Get(r.XML, "provider") + ":" + document.Get(r.XML, "type")
	e := document.Add(list, "operation", "op", key, "node", n.Name, "call", call, "rc", rc, "status", state,
		"rsc", r.PrintableID(), "agent", agent)
	if changed != "" {
		document.Set(e, "last-rc-change", changed)
		document.Set(e, "exec-time", took)
	}
}

// queryXML shows the resource's part of the configuration.
func (k *invocation) queryXML() error {
	e := k.r.XML
	if k.o.verb == "query-xml-raw" {
		if raw := resource.Definition(k.root, k.r); raw != nil {
			e = raw
		}
	}
	if k.o.as == "xml" {
		x := document.New("resource_config")
		x.AddChild(k.view(statusview.Options{}).ResourceXML(k.r))
		document.Add(x, "xml").SetCData(string(document.Format(e)))
		k.body = []*etree.Element{x}
		return nil
	}
	v := k.view(statusview.Options{})
	for _, p := range resource.Primitives(k.r) {
		k.io.Printf("%s\n", v.PrimitiveText(p))
	}
	k.io.Printf("Resource XML:\n%s", document.Format(e))
	return nil
}

// locate shows where a resource runs.
func (k *invocation) locate() error {
	type place struct {
		node *status.Node
		role string
	}
	var places []place // last instance first, as in Pacemaker's crm_resource
	for _, p := range slices.Backward(k.target().Instances()) {
		for _, n := range slices.Backward(p.Nodes(false)) {
			role := ""
			if p.State(true) == status.RolePromoted {
				role = " Promoted"
			}
			if i := slices.IndexFunc(places, func(x place) bool { return x.node == n }); i >= 0 {
				places[i].role = max(places[i].role, role)
				continue
			}
			places = append(places, place{n, role})
		}
	}
	if k.o.as == "xml" {
		list := document.New("nodes", "resource", k.o.resource)
		for _, p := range places {
			e := document.Add(list, "node")
			if p.role != "" {
				document.Set(e, "state", "promoted")
			}
			e.SetText(p.node.Name)
		}
		k.body = []*etree.Element{list}
		return nil
	}
	if len(places) == 0 {
		k.io.Errorf("resource %s is NOT running\n", k.o.resource)
	}
	for _, p := range places {
		if k.o.quiet {
			k.io.Printf("%s\n", p.node.Name)
		} else {
			k.io.Printf("resource %s is running on: %s%s\n", k.o.resource, p.node.Name, p.role)
		}
	}
	return nil
}
