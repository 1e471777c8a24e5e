// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package plan

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// CIB returns the converted cluster's CIB, after validating it. If explain is true, each setting
// gets an XML comment that says why its value was chosen.
func (p *Plan) CIB(explain bool) (*etree.Element, error) {
	root := p.Existing
	if root == nil {
		w := cibWriter{root: document.Empty(""), ids: idSet{}, explain: explain}
		maps.Copy(w.ids, p.ids)
		w.plan(p)
		root = w.root
	}
	root, err := document.Parse(document.Format(root))
	if err != nil {
		return nil, fmt.Errorf("the files contain a value that a CIB cannot hold: %w", err)
	}
	if faults := schema.Validate(root, nil); len(faults) > 0 {
		return nil, fmt.Errorf("the files contain a value that a CIB cannot hold: %s", faults[0])
	}
	return root, nil
}

type cibWriter struct {
	root    *etree.Element
	ids     idSet
	explain bool
}

func (w *cibWriter) plan(p *Plan) {
	options := document.Add(w.section("crm_config"), "cluster_property_set", "id", w.ids.next("cib-bootstrap-options"))
	w.pairs(options, p.Options)
	for _, n := range p.Nodes {
		w.slots(document.Add(w.section("nodes"), "node", "id", strconv.Itoa(n.ID), "uname", n.Name), p.Slots)
	}
	for _, s := range p.Services {
		w.service(s)
	}
	for _, r := range p.Clones {
		w.clone(r, p.Services)
	}
	for _, f := range p.Fences {
		w.primitive(w.section("resources"), &f.Resource)
		w.locations(f.ID, f.Locations)
	}
	if len(p.Levels) == 0 {
		return
	}
	topology := document.Add(document.Child(w.root, "configuration"), "fencing-topology")
	for _, l := range p.Levels {
		index := strconv.Itoa(l.Index)
		w.add(topology, l.Why, "fencing-level", "id", w.ids.next("level", l.Target, index),
			"target", l.Target, "index", index, "devices", strings.Join(l.Devices, ","))
	}
}

func (w *cibWriter) section(name string) *etree.Element { return document.Section(w.root, name) }

// add appends an element, preceded by an XML comment that explains why the element is
// there. Empty attributes are omitted.
func (w *cibWriter) add(parent *etree.Element, why, tag string, attrs ...string) *etree.Element {
	if w.explain && why != "" {
		for strings.Contains(why, "--") { // "--" is not allowed in an XML comment
			why = strings.ReplaceAll(why, "--", "- -")
		}
		document.Append(parent, etree.NewComment(" "+why+" "))
	}
	e := document.Add(parent, tag)
	for i := 0; i < len(attrs); i += 2 {
		if attrs[i+1] != "" {
			document.Set(e, attrs[i], attrs[i+1])
		}
	}
	return e
}

func (w *cibWriter) set(parent *etree.Element, tag string, settings Settings) {
	if len(settings) > 0 {
		w.pairs(document.Add(parent, tag, "id", w.ids.next(document.ID(parent), tag)), settings)
	}
}

func (w *cibWriter) pairs(set *etree.Element, settings Settings) {
	for _, s := range settings {
		w.add(set, s.Why, "nvpair", "id", w.ids.next(document.ID(set), s.Name), "name", s.Name, "value", s.Value)
	}
}

func (w *cibWriter) slots(e *etree.Element, n int) {
	if n > 0 {
		w.set(e, "utilization", Settings{{
			"slots",
			strconv.Itoa(n),
			"slots keep other services away from an exclusive service: it uses all of a node's slots, " +
				"and other services use one each",
		}})
	}
}

func (w *cibWriter) service(s *Service) {
	group := w.add(w.section("resources"), s.Why, "group", "id", s.ID)
	w.set(group, "meta_attributes", s.Meta)
	for i, r := range s.Members {
		if e := w.primitive(group, r); i == 0 {
			w.slots(e, s.Slots)
		}
	}
	w.locations(s.ID, s.Locations)
	if s.After != "" {
		kind := "Mandatory"
		if s.Soft {
			kind = "Optional"
		}
		w.add(w.section("constraints"), "one service depends on the other, but they do not have to run on the same node",
			"rsc_order", "id", w.ids.next(s.ID, "after", s.After), "first", s.After, "then", s.ID, "kind", kind)
	}
}

// clone adds the clone of a resource, and the constraints of the services that need it.
func (w *cibWriter) clone(r *Resource, services []*Service) {
	id := w.ids.next(r.ID, "clone")
	w.primitive(document.Add(w.section("resources"), "clone", "id", id), r)
	for _, s := range services {
		if s.Needs == r {
			w.add(w.section("constraints"), "the service needs "+r.ID+" on its node",
				"rsc_order", "id", w.ids.next(s.ID, "after", id), "first", id, "then", s.ID, "kind", "Mandatory")
			w.add(w.section("constraints"), "",
				"rsc_colocation", "id", w.ids.next(s.ID, "with", id), "rsc", s.ID, "with-rsc", id, "score", "INFINITY")
		}
	}
}

func (w *cibWriter) primitive(parent *etree.Element, r *Resource) *etree.Element {
	e := w.add(parent, r.Why, "primitive", "id", r.ID, "class", r.Class,
		"provider", r.Provider, "type", r.Type, "description", r.Description)
	w.set(e, "instance_attributes", r.Params)
	w.set(e, "meta_attributes", r.Meta)
	ops := document.Add(e, "operations")
	add := func(name string, op Op) {
		if op.Timeout > 0 {
			w.add(ops, "", "op", "id", w.ids.next(r.ID, name), "name", name, "interval",
				Duration(op.Interval), "timeout", Duration(op.Timeout), "on-fail", op.OnFail)
		}
	}
	add("start", r.Start)
	add("stop", r.Stop)
	add("monitor", r.Monitor)
	if r.Meta.Get("allow-migrate") == "true" {
		add("migrate_to", Op{Timeout: r.Start.Timeout})
		add("migrate_from", Op{Timeout: r.Start.Timeout})
	}
	return e
}

func (w *cibWriter) locations(rsc string, list []Location) {
	for _, l := range list {
		if l.Node != "" {
			w.add(w.section("constraints"), l.Why, "rsc_location", "id",
				w.ids.next(rsc, "on", l.Node), "rsc", rsc, "node", l.Node, "score", l.Score)
			continue
		}
		id := w.ids.next(rsc, "by", l.Attribute)
		e := w.add(w.section("constraints"), l.Why, "rsc_location", "id", id, "rsc", rsc)
		rule := document.Add(e, "rule", "id", w.ids.next(id, "rule"), "score", l.Score)
		document.Add(rule, "expression", "id", w.ids.next(id, "expression"),
			"attribute", l.Attribute, "operation", l.Operation, "value", l.Value)
	}
}
