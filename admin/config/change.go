// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/rule"
)

func splitComma(s string) []string   { return strings.Split(s, ",") }
func joinComma(list []string) string { return strings.Join(list, ",") }

// ModifyGroup adds a resource to a group or removes a resource from a group. The argument verb is "add" or
// "remove". To insert the resource at a particular place, pass "before" or "after" as the argument position, and
// the ID of a group member as the argument neighbor.
func (c *Config) ModifyGroup(group, verb, rsc, position, neighbor string) error {
	g, ok := c.Find(group)
	switch {
	case !ok:
		return fmt.Errorf("group %s does not exist", group)
	case g.Kind.Name != "group":
		return fmt.Errorf("element %s is not a group", group)
	case verb == "remove":
		before := document.Clone(outermost(g.Element))
		defer c.inheritRestrictions(before, c.root)
		return c.leaveGroup(g, rsc)
	case verb != "add":
		return fmt.Errorf("syntax: expected add or remove (found %s)", verb)
	case neighbor != "" && position != "after" && position != "before":
		return fmt.Errorf("syntax: expected after or before (found %s)", position)
	}
	other := document.ChildWith(g.Element, "primitive", "id", neighbor)
	if neighbor != "" && other == nil {
		return fmt.Errorf("%s is not member of %s", neighbor, group)
	}
	o, ok := c.Find(rsc)
	switch {
	case !ok:
		return c.missing(rsc, group)
	case o.Kind.Name != "primitive":
		return fmt.Errorf("%s is not a primitive", rsc)
	case o.Element.Parent() == g.Element:
		return fmt.Errorf("syntax in group: child %s listed more than once in group %s", rsc, group)
	case o.Element.Parent().Tag != "resources":
		in := grammar.ObjectOf(o.Element.Parent(), "")
		return fmt.Errorf("Cannot create group:%s: Child primitive:%s already in %s:%s", group, rsc, in.Kind.Name, in.ID)
	case neighbor == "":
		g.Element.AddChild(o.Element)
	case position == "before":
		g.Element.InsertChildAt(other.Index(), o.Element)
	default:
		g.Element.InsertChildAt(other.Index()+1, o.Element)
	}
	return nil
}

func (c *Config) leaveGroup(g grammar.Object, rsc string) error {
	e := document.ChildWith(g.Element, "primitive", "id", rsc)
	if e == nil {
		return fmt.Errorf("%s is not member of %s", rsc, g.ID)
	}
	if len(slices.Collect(document.Children(g.Element, "primitive"))) == 1 {
		return fmt.Errorf("%s is the last member of group %s; delete the group instead", rsc, g.ID)
	}
	c.section("resources", true).AddChild(e)
	c.noteDeparture(g.Element, rsc)
	return nil
}

// noteDeparture adds notes about the settings and constraints that no longer apply to a resource that has left a group or
// clone. The constraints might have been the resource's own, because a new group takes over those of its members.
func (c *Config) noteDeparture(from *etree.Element, rsc string) {
	for parent := from; grammar.IsResource(parent); parent = parent.Parent() {
		for _, con := range c.section("constraints", false).ChildElements() {
			named := grammar.Mentions(grammar.ObjectOf(con, ""))
			if slices.Contains(named, document.ID(parent)) && !slices.Contains(named, rsc) {
				c.note("the constraint %s of %s no longer applies to %s; if you still need it, add one for %s",
					document.ID(con), document.ID(parent), rsc, rsc)
			}
		}
	}
}

// Set changes an existing value, identified by ID.NAME, ID.OPERATION.ATTRIBUTE or
// ID.OPERATION.INTERVAL.ATTRIBUTE. It can also add an attribute to an operation.
func (c *Config) Set(path, value string) error {
	o, rest, ok := c.findPathOwner(path)
	if !ok {
		id, _, dotted := strings.Cut(path, ".")
		if !dotted || strings.Count(path, ".") > 3 {
			return fmt.Errorf("Invalid path: %q; expected ID.[OPERATION.[INTERVAL.]]NAME", path)
		}
		return fmt.Errorf("Object %s not found", id)
	}
	parts := strings.Split(rest, ".")
	if len(parts) > 3 || slices.Contains(parts, "") {
		return fmt.Errorf("Invalid path: %q; expected ID.[OPERATION.[INTERVAL.]]NAME", path)
	}
	if nv := c.findPair(o.Element, rest); nv != nil {
		if owners := pairOwners(o.Element, rest); nv.Parent().Parent() != o.Element && len(owners) > 1 {
			return fmt.Errorf("%s is ambiguous, because %s is set in all of these objects: %s", path, rest, strings.Join(owners, " "))
		}
		if member := nv.Parent().Parent(); member != o.Element && grammar.IsResource(member) {
			c.note("%s does not set %s itself, so the value changes only for its member %s",
				o.ID, rest, document.ID(member))
		}
		c.statePair(nv, value)
		return nil
	}
	if len(parts) == 1 {
		return fmt.Errorf("Attribute not found: %s", path)
	}
	op, err := operationOf(o, parts[0], parts[1:len(parts)-1])
	if err != nil {
		return err
	}
	name := parts[len(parts)-1]
	if nv := c.findPair(op, name); nv != nil {
		c.statePair(nv, value)
		return nil
	}
	_, known := options.Lookup(options.OfOperation, name)
	if _, has := document.Lookup(op, name); !has && !known {
		return fmt.Errorf("Attribute not found: %s", path)
	}
	if value == grammar.Mask {
		return fmt.Errorf("%s is not a secret, so %s cannot stand for its value; enter the value", path, value)
	}
	c.stateAttr(op, name, value)
	return nil
}

// statePair sets the value of an nvpair. If another setting takes precedence over the new value, statePair adds a
// note that tells the user. If the new value is [grammar.Mask], the placeholder for a hidden secret, the nvpair is
// left unchanged.
func (c *Config) statePair(nv *etree.Element, value string) {
	if value == grammar.Mask {
		c.note("%s keeps its current value", document.Get(nv, "name"))
		return
	}
	c.stateAttr(nv, "value", value)
	c.noteOverridden(nv.Parent(), document.Get(nv, "name"), value)
	if other := options.Overriding(nv.Parent(), document.Get(nv, "name")); other != nil {
		c.note("%s sets the same option and takes precedence; delete that setting so that the new value takes effect",
			document.Get(other, "name"))
	}
}

// noteOverridden checks whether a name-value pair in the given attribute set is overridden by another attribute
// set. If the pair is overridden, noteOverridden adds a note that tells the user.
func (c *Config) noteOverridden(set *etree.Element, name, value string) {
	if text := rule.PrecedenceOf(c.root, set.Parent(), set.Tag).Unconditional().Overridden(document.ID(set), name, value); text != "" {
		c.note("%s", text)
	}
}

// Paths lists the paths that Set accepts.
func (c *Config) Paths() []string {
	var out []string
	for _, o := range c.Objects() {
		own := withMemberPlaceholders(o.Element)
		for nv := range document.All(own, "nvpair") {
			out = append(out, o.ID+"."+document.Get(nv, "name"))
		}
		for op := range document.All(own, "op") {
			for _, a := range op.Attr {
				if a.Key != "id" && a.Key != "name" {
					out = append(out, o.ID+"."+document.Get(op, "name")+"."+a.Key)
				}
			}
		}
	}
	return out
}

// findPair searches the element e for an nvpair with the given name, and returns nil if there is none. It searches
// e's own attribute sets first, and then the attribute sets of e's members and operations.
//
// Several of e's own attribute sets might contain the name. If these sets have the same tag and no rule, findPair
// returns the nvpair that takes precedence.
func (c *Config) findPair(e *etree.Element, name string) *etree.Element {
	for set := range document.Children(e, "") {
		if nv := document.ChildWith(set, "nvpair", "name", name); nv != nil {
			_, deciding := rule.PrecedenceOf(c.root, e, set.Tag).Unconditional().Source(name)
			if own := pairs(e, set.Tag, name); slices.Contains(own, nv) && slices.Contains(own, deciding) {
				return deciding
			}
			return nv
		}
	}
	for nv := range document.All(e, "nvpair") {
		if document.Get(nv, "name") == name {
			return nv
		}
	}
	return nil
}

// pairOwners searches an element for nvpairs with the given name. It returns the IDs of the resources and
// operations to which those nvpairs belong.
func pairOwners(e *etree.Element, name string) []string {
	var ids []string
	for nv := range document.All(e, "nvpair") {
		if id := document.ID(nv.Parent().Parent()); document.Get(nv, "name") == name && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// findPathOwner finds the object whose ID is the longest prefix of path. IDs may themselves contain dots.
func (c *Config) findPathOwner(path string) (o grammar.Object, rest string, ok bool) {
	for at := strings.LastIndexByte(path, '.'); at > 0; at = strings.LastIndexByte(path[:at], '.') {
		if o, ok := c.Find(path[:at]); ok {
			return o, path[at+1:], true
		}
	}
	return o, "", false
}

func operationOf(o grammar.Object, name string, interval []string) (*etree.Element, error) {
	var found []*etree.Element
	for op := range document.All(o.Element, "op") {
		if document.Get(op, "name") == name && (len(interval) == 0 || document.Get(op, "interval") == interval[0]) {
			found = append(found, op)
		}
	}
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("Operation %q not found for resource %s", name, o.ID)
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("%s has several %s operations; select one by its interval: %s.%s.%s.NAME",
		o.ID, name, o.ID, name, document.Get(found[0], "interval"))
}

// MakeTemplate creates a resource template for the agent that the given primitives share,
// and makes the primitives use the template. The primitives keep their other settings.
func (c *Config) MakeTemplate(ids []string) error {
	var list []*etree.Element
	for _, id := range ids {
		o, ok := c.Find(id)
		switch {
		case !ok:
			return c.missing(id, "")
		case o.Kind.Name != "primitive" || document.Get(o.Element, "template") != "":
			return fmt.Errorf("%s must be a primitive that is not based on a template", id)
		case len(list) > 0 && !sameAgent(o.Element, list[0]):
			return fmt.Errorf("%s and %s must use the same agent to share a template", id, ids[0])
		}
		list = append(list, o.Element)
	}
	typ := strings.ToLower(document.Get(list[0], "type"))
	id := ""
	for i := 1; id == "" || c.taken(id); i++ {
		id = fmt.Sprintf("template-%s-%d", typ, i)
	}
	t := document.New("template", "id", id)
	for _, name := range agentAttributes {
		if v := document.Get(list[0], name); v != "" {
			document.Set(t, name, v)
		}
	}
	for _, e := range list {
		for _, name := range agentAttributes {
			document.Unset(e, name)
		}
		document.Set(e, "template", id)
	}
	c.section("resources", true).AddChild(t)
	c.invalidate()
	return nil
}

var agentAttributes = []string{"class", "provider", "type"}

func sameAgent(a, b *etree.Element) bool {
	return !slices.ContainsFunc(agentAttributes, func(n string) bool { return document.Get(a, n) != document.Get(b, n) })
}
