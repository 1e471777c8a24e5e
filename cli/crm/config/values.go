// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
	"github.com/quorate/quorate/internal/value"
)

// Resources returns the resources with the given IDs. A tag is expanded to the resources that it
// refers to.
func (c *Config) Resources(ids []string) ([]*etree.Element, error) {
	var out []*etree.Element
	for _, id := range ids {
		switch o, ok := c.Find(id); {
		case ok && grammar.IsResource(o.Element):
			out = append(out, o.Element)
		case ok && o.Kind.Name == "tag":
			for _, named := range grammar.Mentions(o) {
				if r, ok := c.Find(named); ok && grammar.IsResource(r.Element) {
					out = append(out, r.Element)
				}
			}
		case ok:
			return nil, fmt.Errorf("%s is a %s, not a resource", id, o.Kind.Name)
		default:
			missing := c.missing(id, "")
			missing.Kind = "resource"
			return nil, missing
		}
	}
	return out, nil
}

// SetMeta sets a meta attribute of a resource. If the resource is a group or clone, its members may
// have their own values, which would take precedence. A member's value is removed if it equals the new
// value. If it differs, it is removed only if the overrule callback returns true.
func (c *Config) SetMeta(rsc *etree.Element, name, value string, overrule func(id, has string) bool) {
	c.setPair(rsc, "meta_attributes", "", name, value)
	for _, inner := range slices.Collect(document.All(rsc, "")) {
		if inner == rsc || !grammar.IsResource(inner) {
			continue
		}
		for _, nv := range pairs(inner, "meta_attributes", name) {
			if has := document.Get(nv, "value"); has == value || overrule(document.ID(inner), has) {
				c.dropPair(nv)
			}
		}
	}
}

// SetNodeAttribute sets a permanent attribute of a node. A node that is missing from the nodes section
// is assumed to be a remote node, and an entry is created for it.
func (c *Config) SetNodeAttribute(node, name, value string) {
	nodes := c.section("nodes", true)
	e := document.ChildWith(nodes, "node", "uname", node)
	if e == nil {
		e = document.Add(nodes, "node", "id", node, "uname", node, "type", "remote")
		c.invalidate()
	}
	c.setPair(e, "instance_attributes", "nodes-"+document.ID(e), name, value)
}

// Trace enables agent tracing for a primitive's operations, selected by name and interval. An empty
// name selects start, stop and all configured operations. An empty interval matches any interval.
// If dir is not empty, the traces are written there.
func (c *Config) Trace(rsc *etree.Element, name, interval, dir string) error {
	needed := []string{name}
	if name == "" {
		needed = []string{"start", "stop"}
	}
	for _, n := range needed {
		if len(operations(rsc, n, interval)) > 0 {
			continue
		}
		if interval != "0" && (n == "monitor" || interval != "") {
			return fmt.Errorf("%s has no matching %s operation to trace; run configure show %[1]s to list its operations",
				document.ID(rsc), n)
		}
		c.AddOperation(grammar.ObjectOf(rsc, ""), document.New("op", "name", n, "interval", "0"))
	}
	for _, op := range operations(rsc, name, interval) {
		c.setPair(op, "instance_attributes", "", "trace_ra", "1")
		if dir != "" {
			c.setPair(op, "instance_attributes", "", "trace_dir", dir)
		}
	}
	return nil
}

// Untrace undoes Trace. It also removes any operation that existed only to hold the trace settings.
func (c *Config) Untrace(rsc *etree.Element, name, interval string) {
	for _, op := range operations(rsc, name, interval) {
		traced := slices.Concat(pairs(op, "instance_attributes", "trace_ra"), pairs(op, "instance_attributes", "trace_dir"))
		for _, nv := range traced {
			c.dropPair(nv)
		}
		const least = 3 // every operation has an id, a name and an interval
		if all := op.Parent(); len(traced) > 0 && len(op.Child) == 0 && len(op.Attr) == least && document.Get(op, "interval") == "0" {
			all.RemoveChild(op)
			if len(all.Child)+len(all.Attr) == 0 {
				rsc.RemoveChild(all)
			}
		}
	}
}

func operations(rsc *etree.Element, name, interval string) []*etree.Element {
	want, valid := value.Duration(interval)
	return slices.DeleteFunc(slices.Collect(document.All(rsc, "op")), func(op *etree.Element) bool {
		has, _ := value.Duration(document.Get(op, "interval"))
		return name != "" && document.Get(op, "name") != name || interval != "" && (!valid || has != want)
	})
}

// unconditionalSets returns the element's sets that have neither an id-ref nor a rule.
func unconditionalSets(e *etree.Element, tag string) []*etree.Element {
	return slices.DeleteFunc(slices.Collect(document.Children(e, tag)), func(set *etree.Element) bool {
		return document.ID(set) == "" || document.Child(set, "rule") != nil
	})
}

func pairs(e *etree.Element, tag, name string) []*etree.Element {
	var out []*etree.Element
	for _, set := range unconditionalSets(e, tag) {
		if nv := document.ChildWith(set, "nvpair", "name", name); nv != nil {
			out = append(out, nv)
		}
	}
	return out
}

// setPair sets a name-value pair on an element. It considers only the element's unconditional
// attribute sets, which have neither a rule nor an id-ref. It updates the pair in every such set that
// has it. If none has it, the pair is added to the first one that no other element shares.
//
// If the element has no such set, setPair creates one, with the given ID if that ID is free.
// The new set is inserted before the others, so that it takes precedence.
func (c *Config) setPair(e *etree.Element, tag, setID, name, value string) {
	if found := pairs(e, tag, name); len(found) > 0 {
		for _, nv := range found {
			document.Set(nv, "value", value)
		}
		return
	}
	own := slices.DeleteFunc(unconditionalSets(e, tag), func(set *etree.Element) bool { return attrs.IsShared(c.Root(), set) })
	if len(own) == 0 {
		set, at := document.New(tag), len(e.Child)
		if setID != "" && !c.taken(setID) {
			document.Set(set, "id", setID)
		}
		if first := document.Child(e, tag); first != nil {
			at = first.Index()
		}
		e.InsertChildAt(at, set)
		c.assignIDs(e, nil)
		own = append(own, set)
	}
	document.Add(own[0], "nvpair", "name", name, "value", value)
	c.assignIDs(e, nil)
}

func (c *Config) dropPair(nv *etree.Element) {
	set := nv.Parent()
	set.RemoveChild(nv)
	if len(set.Child) == 0 && !c.Refs()[document.ID(set)] {
		set.Parent().RemoveChild(set)
	}
	c.invalidate()
}
