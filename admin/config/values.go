// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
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

// SetMeta sets a meta attribute of a resource.
//
// If the resource is a group or clone, a member might have its own value for the attribute, and that value would
// take precedence. SetMeta removes a member's value if it equals the new value. If a member's value differs,
// SetMeta calls the function overrule, and removes the member's value only if that function returns true.
func (c *Config) SetMeta(rsc *etree.Element, name, value string, overrule func(id, has string) bool) {
	c.setPair(rsc, "meta_attributes", "", name, value)
	for _, inner := range slices.Collect(document.All(rsc, "")) {
		if inner == rsc || !grammar.IsResource(inner) {
			continue
		}
		c.overruleMember(inner, name, value, overrule)
	}
}

// overruleMember makes a meta attribute of a group or clone take effect for one member. It removes or overrides the
// member's own value for the attribute. If the member has a different value, overruleMember first asks the callback
// overrule for permission. If the callback returns false, the member keeps its value.
func (c *Config) overruleMember(member *etree.Element, name, value string, overrule func(id, has string) bool) {
	const tag = "meta_attributes"
	own, kept := slices.DeleteFunc(pairs(member, tag, name), c.isShared), false
	for _, nv := range own {
		if has := document.Get(nv, "value"); has == value || overrule(document.ID(member), has) {
			c.dropPair(nv)
		} else {
			kept = true
		}
	}
	// The member might still get a different value from a shared attribute set, from a template or through an
	// id-ref. Other resources use that value too, so it must not be removed. Add an nvpair to the member to
	// override the value instead.
	_, nv := rule.PrecedenceOf(c.root, member, tag).Unconditional().Source(name)
	has := document.Get(nv, "value")
	if nv != nil && !kept && has != value && (len(own) > 0 || overrule(document.ID(member), has)) {
		c.addPair(member, tag, "", name, value)
	}
}

// isShared reports whether an nvpair, or the set that contains the nvpair, is the target of an id-ref.
func (c *Config) isShared(nv *etree.Element) bool {
	return attrs.IsShared(c.root, nv) || attrs.IsShared(c.root, nv.Parent())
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

// setPair sets a name-value pair on an element and makes sure that the new value takes effect. It first updates the
// existing pairs with that name, skipping any attribute set that has a rule or an id-ref. It then adds a new pair in
// two cases: if it found no pair to update, or if another attribute set overrides the updated pairs.
func (c *Config) setPair(e *etree.Element, tag, setID, name, value string) {
	found := pairs(e, tag, name)
	for _, nv := range found {
		document.Unset(nv, "id-ref")
		document.Set(nv, "value", value)
	}
	if _, deciding := rule.PrecedenceOf(c.root, e, tag).Source(name); slices.Contains(found, deciding) {
		c.assignIDs(e, nil)
		return
	}
	for _, nv := range slices.DeleteFunc(found, c.isShared) {
		// Remove the overridden pair before adding a new one. crm_resource and crm_attribute refuse to update an
		// attribute that occurs twice.
		c.dropPair(nv)
	}
	c.addPair(e, tag, setID, name, value)
}

// addPair adds a name-value pair to the first suitable attribute set of an element. A set is suitable if it has no
// rule or id-ref, if no other element refers to it, and if no other set would override the new pair. If no set is
// suitable, addPair creates a new set. The new set gets the ID setID, unless that ID is empty or already in use.
func (c *Config) addPair(e *etree.Element, tag, setID, name, value string) {
	defer c.assignIDs(e, nil)
	order := rule.PrecedenceOf(c.root, e, tag)
	own := slices.DeleteFunc(unconditionalSets(e, tag), func(set *etree.Element) bool { return attrs.IsShared(c.Root(), set) })
	at := slices.IndexFunc(own, func(set *etree.Element) bool { return order.Prevails(set, name) })
	if at >= 0 {
		document.Add(own[at], "nvpair", "name", name, "value", value)
		return
	}
	set, end := order.NewSet(tag, name), len(e.Child)
	if setID != "" && !c.taken(setID) {
		document.Set(set, "id", setID)
	}
	for other := range document.Children(e, tag) {
		end = other.Index() + 1
	}
	e.InsertChildAt(end, set)
	document.Add(set, "nvpair", "name", name, "value", value)
}

func (c *Config) dropPair(nv *etree.Element) {
	set := nv.Parent()
	set.RemoveChild(nv)
	if len(set.Child) == 0 && !c.Refs()[document.ID(set)] {
		set.Parent().RemoveChild(set)
	}
	c.invalidate()
}
