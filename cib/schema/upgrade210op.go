// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// opMeta lists the operation options that may no longer be given as instance attributes.
var opMeta = []string{"interval-origin", "start-delay", "enabled", "on-fail", "record-pending", "role", "timeout"}

const requires = "requires"

// upgradeOperations moves the "requires" setting from a resource's operations to the
// resource itself. It also moves operation options from instance attributes to
// meta-attributes.
func (u *upgrader210) upgradeOperations(rsc *etree.Element) {
	var ops []*etree.Element
	for list := range document.Children(rsc, "operations") {
		for op := range document.Children(list, "op") {
			ops = append(ops, op)
		}
	}
	if len(ops) == 0 {
		return
	}
	taken := unconditionalMetaNames(rsc)
	added := convertRequires(rsc, ops, taken[requires])
	for _, op := range ops {
		if document.Unset(op, requires) && !isStartOrPromote(op) {
			u.note("INFO: Resources-operation: " + document.ID(op) + " (rsc=" + document.ID(rsc) +
				"): dropping requires: only start/promote operation taken into account")
		}
		u.moveOpOptions(op, taken)
		for _, set := range op.ChildElements() {
			if set.Tag != "meta_attributes" && set.Tag != "instance_attributes" {
				continue
			}
			for _, p := range set.ChildElements() {
				if p.Tag == "nvpair" && document.Get(p, "name") == requires {
					drop(p)
				}
			}
			dropEmpty(set)
		}
	}
	for _, set := range added {
		rsc.AddChild(set)
	}
}

// isStartOrPromote reports whether op is a start or promote operation. The "requires"
// setting has no effect on other operations.
func isStartOrPromote(op *etree.Element) bool {
	name := document.Get(op, "name")
	return name == "start" || name == "promote"
}

// unconditionalMetaNames returns the names of a resource's meta-attributes that are in sets
// without a rule.
func unconditionalMetaNames(rsc *etree.Element) map[string]bool {
	out := map[string]bool{}
	for set := range document.Children(rsc, "meta_attributes") {
		if document.Child(set, "rule") == nil {
			for p := range document.Children(set, "nvpair") {
				out[document.Get(p, "name")] = true
			}
		}
	}
	return out
}

// convertRequires converts the "requires" settings of a resource's operations into meta-attribute sets for the
// resource. The setting can occur in three places. An XML attribute of an op element has the highest precedence;
// if several operations have that attribute, the last operation wins. The operations' meta-attributes have the
// next highest precedence, and their instance attributes have the lowest.
//
// The argument hasOwn is true if the resource already has its own "requires" setting. The result is
// then nil.
func convertRequires(rsc *etree.Element, ops []*etree.Element, hasOwn bool) []*etree.Element {
	if hasOwn {
		return nil
	}
	for _, op := range slices.Backward(ops) {
		if value, ok := document.Lookup(op, requires); ok && isStartOrPromote(op) {
			set := document.New("meta_attributes", "id", prefix210+document.ID(rsc)+"-meta")
			document.Add(set, "nvpair", "id", prefix210+document.ID(op)+"-meta-requires", "name", requires, "value", value)
			return []*etree.Element{set}
		}
	}
	var out []*etree.Element
	for _, tag := range []string{"meta_attributes", "instance_attributes"} {
		var sets []*etree.Element
		for _, op := range ops {
			if !isStartOrPromote(op) {
				continue
			}
			for set := range document.Children(op, tag) {
				if document.ChildWith(set, "nvpair", "name", requires) != nil {
					sets = append(sets, set)
				}
			}
		}
		later := len(out) > 0
		for _, set := range slices.Backward(sets) {
			if later {
				continue // a set without a rule already overrides this one
			}
			later = document.Child(set, "rule") == nil
			c := document.Clone(set)
			c.Tag = "meta_attributes"
			document.Set(c, "id", prefix210+document.ID(set))
			for _, p := range c.ChildElements() {
				if p.Tag == "nvpair" && document.Get(p, "name") != requires {
					drop(p)
				}
			}
			out = append([]*etree.Element{c}, out...)
		}
	}
	return out
}

// moveOpOptions moves an operation's options from its instance attributes to its meta-attributes. If the
// operation's resource has a meta-attribute with the same name as an option, that option is dropped instead.
func (u *upgrader210) moveOpOptions(op *etree.Element, taken map[string]bool) {
	var plain []*etree.Element
	var ruled []*etree.Element
	last := map[string]*etree.Element{}
	for set := range document.Children(op, "instance_attributes") {
		if document.Child(set, "rule") == nil {
			for p := range document.Children(set, "nvpair") {
				last[document.Get(p, "name")] = set
			}
		}
	}
	for _, set := range op.ChildElements() {
		if set.Tag != "instance_attributes" {
			continue
		}
		var moved []*etree.Element
		for _, p := range set.ChildElements() {
			name := document.Get(p, "name")
			if p.Tag != "nvpair" || !slices.Contains(opMeta, name) {
				continue
			}
			if !taken[name] && (last[name] == nil || last[name] == set) {
				moved = append(moved, document.Clone(p))
			}
			drop(p)
		}
		rule := document.Child(set, "rule")
		switch {
		case rule == nil:
			plain = append(plain, moved...)
		case len(moved) > 0:
			meta := document.New("meta_attributes", "id", prefix210+document.ID(set))
			meta.AddChild(document.Clone(rule))
			for _, p := range moved {
				meta.AddChild(p)
			}
			ruled = append(ruled, meta)
		}
	}
	if len(plain) > 0 {
		into := unconditionalSet(op, "meta_attributes", prefix210+document.ID(op)+"-meta")
		for _, p := range plain {
			into.AddChild(p)
		}
	}
	for _, meta := range ruled {
		op.AddChild(meta)
	}
}
