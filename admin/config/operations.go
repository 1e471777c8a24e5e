// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

// Operations returns all operations that apply to a primitive, including the operations that come from an id-ref
// or a template. The caller must not modify operations from an id-ref or a template, because other primitives use
// them too.
func (c *Config) Operations(rsc *etree.Element) []*etree.Element {
	all := c.listedOperations(rsc)
	return append(all, slices.DeleteFunc(c.templateOperations(rsc), func(op *etree.Element) bool {
		return len(withSameKey(all, op)) > 0
	})...)
}

// listedOperations returns the operations in the <operations> element of a primitive or template. If that element
// has an id-ref, it returns the operations of the referenced element.
func (c *Config) listedOperations(rsc *etree.Element) []*etree.Element {
	ops := document.Child(rsc, "operations")
	if ref := document.Get(ops, "id-ref"); ref != "" {
		ops = document.ByID(c.configuration(), "operations", ref)
	}
	return slices.Collect(document.Children(ops, "op"))
}

func (c *Config) templateOperations(rsc *etree.Element) []*etree.Element {
	id := document.Get(rsc, "template")
	if id == "" {
		return nil
	}
	return c.listedOperations(document.ChildWith(c.section("resources", false), "template", "id", id))
}

// withSameKey filters a list of operations. It keeps an operation if its [status.TemplateOpKey] equals that of op. If a
// primitive and its template have operations with the same key, the primitive's operation takes precedence.
func withSameKey(list []*etree.Element, op *etree.Element) []*etree.Element {
	return slices.DeleteFunc(slices.Clone(list), func(other *etree.Element) bool {
		return status.TemplateOpKey(other) != status.TemplateOpKey(op)
	})
}

// adoptOperations prepares a primitive before the caller adds or changes the operation op. The primitive might
// inherit operations from a template or through an id-ref, and the caller's change could hide the inherited
// operations. To preserve them, adoptOperations copies them into the primitive. It returns the primitive's
// <operations> element.
//
// adoptOperations copies an operation from a template only if op would override that operation. In contrast, if the
// <operations> element has an id-ref, all the referenced operations are copied and the id-ref is removed. The id-ref
// must be removed because the scheduler ignores the children of an element that has an id-ref.
func (c *Config) adoptOperations(rsc, op *etree.Element) *etree.Element {
	listed := c.listedOperations(rsc)
	ops := document.Child(rsc, "operations")
	if ops == nil {
		ops = document.Add(rsc, "operations")
	}
	var adopted []*etree.Element
	if ref := document.Get(ops, "id-ref"); ref != "" {
		c.note("%s now has its own copy of the operations that it used to share through id-ref=%s", document.ID(rsc), ref)
		document.Unset(ops, "id-ref")
		ops.Child, adopted = nil, listed
	}
	if len(withSameKey(listed, op)) == 0 {
		adopted = append(adopted, withSameKey(c.templateOperations(rsc), op)...)
	}
	for _, original := range adopted {
		ops.AddChild(withoutIDs(original))
	}
	c.assignIDs(rsc, nil)
	return ops
}

// AddOperation adds an operation to a primitive without losing the primitive's inherited operations. If an inherited
// operation has the same name, role and interval, the two are merged, and the settings in op take precedence.
func (c *Config) AddOperation(o grammar.Object, op *etree.Element) {
	name, interval := document.Get(op, "name"), document.Get(op, "interval")
	own := operations(o.Element, name, interval)
	ops := c.adoptOperations(o.Element, op)
	if same := withSameKey(operations(o.Element, name, interval), op); len(same) > 0 && !slices.Contains(own, same[0]) {
		for _, a := range op.Attr {
			document.Set(same[0], a.Key, a.Value)
		}
		for _, set := range op.ChildElements() {
			same[0].AddChild(set)
		}
	} else {
		ops.AddChild(op)
	}
	c.assignIDs(o.Element, nil)
}

// AddOperationIn is like [Config.AddOperation], but needs no Config. It directly modifies the primitive rsc, which
// must be part of the CIB given as root.
func AddOperationIn(root, rsc, op *etree.Element) {
	c := &Config{base: root, root: root}
	c.AddOperation(grammar.ObjectOf(rsc, ""), op)
}

// Trace enables agent tracing for a primitive's operations, selected by name and interval. An empty
// name selects start, stop and all configured operations. An empty interval matches any interval.
// If dir is not empty, the traces are written there.
func (c *Config) Trace(rsc *etree.Element, name, interval, dir string) error {
	for _, op := range selectOperations(c.Operations(rsc), name, interval) {
		c.adoptOperations(rsc, op)
	}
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
	all := document.Child(rsc, "operations")
	for _, op := range operations(rsc, name, interval) {
		traced := slices.Concat(pairs(op, "instance_attributes", "trace_ra"), pairs(op, "instance_attributes", "trace_dir"))
		if len(traced) == 0 {
			continue
		}
		for _, nv := range traced {
			c.dropPair(nv)
		}
		const least = 3 // every operation has an id, a name and an interval
		inherited := withSameKey(c.templateOperations(rsc), op)
		isCopy := slices.ContainsFunc(inherited, func(original *etree.Element) bool { return equalIgnoringIDs(op, original) })
		if !isCopy && len(op.Child) == 0 && len(op.Attr) == least && document.Get(op, "interval") == "0" {
			all.RemoveChild(op)
		}
		if copies := withSameKey(all.ChildElements(), op); slices.EqualFunc(copies, inherited, equalIgnoringIDs) {
			for _, e := range copies {
				all.RemoveChild(e)
			}
		}
		if len(all.Child)+len(all.Attr) == 0 {
			rsc.RemoveChild(all)
		}
	}
}

// operations returns the primitive's own operations that have the given name and interval.
func operations(rsc *etree.Element, name, interval string) []*etree.Element {
	return selectOperations(slices.Collect(document.All(rsc, "op")), name, interval)
}

// selectOperations filters a list by name and interval. An empty argument matches every operation.
func selectOperations(list []*etree.Element, name, interval string) []*etree.Element {
	want, valid := value.Duration(interval)
	return slices.DeleteFunc(list, func(op *etree.Element) bool {
		has, _ := value.Duration(document.Get(op, "interval"))
		return name != "" && document.Get(op, "name") != name || interval != "" && (!valid || has != want)
	})
}
