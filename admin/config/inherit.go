// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

// inheritConstraints transfers the constraints of a group or clone to all of its members. It changes each
// constraint to refer to the first member, and adds a copy of the constraint for each remaining member. If a
// constraint already refers to a member, that member is skipped for that constraint.
func (c *Config) inheritConstraints(from string, members []string) {
	for _, con := range c.section("constraints", false).ChildElements() {
		named := grammar.Mentions(grammar.ObjectOf(con, ""))
		heirs := slices.DeleteFunc(slices.Clone(members), func(id string) bool { return slices.Contains(named, id) })
		if !slices.Contains(named, from) || len(heirs) == 0 {
			continue
		}
		c.stated[document.ID(con)] = true // the copies depend on it, even if later edits restore the original
		for _, heir := range heirs[1:] {
			dup := c.copyConstraint(con, document.ID(con)+"-"+heir)
			renameReferences(dup, from, heir)
			c.note("%s inherits the constraint %s under the ID %s", heir, document.ID(con), document.ID(dup))
		}
		renameReferences(con, from, heirs[0])
	}
}

// copyConstraint adds a copy of a constraint with new IDs. If the given ID is taken, a number is appended to it.
func (c *Config) copyConstraint(con *etree.Element, id string) *etree.Element {
	dup := document.Clone(con)
	for e := range document.All(dup, "") {
		if e != dup && !isReference(e) {
			document.Unset(e, "id")
		}
	}
	document.Set(dup, "id", id)
	for i := 0; c.taken(document.ID(dup)); i++ {
		document.Set(dup, "id", id+"-"+strconv.Itoa(i))
	}
	c.assignIDs(dup, nil)
	con.Parent().AddChild(dup)
	c.invalidate()
	return dup
}

// inheritTags finds the tags that list a group or clone, and adds the members of the group or clone to those tags.
func (c *Config) inheritTags(from string, members []string) {
	for _, tag := range c.section("tags", false).ChildElements() {
		ref := document.ChildWith(tag, "obj_ref", "id", from)
		for _, id := range members {
			if ref != nil && document.ChildWith(tag, "obj_ref", "id", id) == nil {
				tag.InsertChildAt(ref.Index(), document.New("obj_ref", "id", id))
			}
		}
	}
}

// restrictions lists the meta attributes with which a group or clone can hold its members back.
var restrictions = []string{"target-role", "is-managed", "maintenance"}

// restricts reports whether an nvpair keeps a resource stopped, unpromoted or unmanaged.
func restricts(nv, resource *etree.Element) bool {
	v := document.Get(nv, "value")
	switch document.Get(nv, "name") {
	case "is-managed":
		managed, valid := value.Bool(v)
		return valid && !managed
	case "maintenance":
		return value.True(v)
	}
	top := outermost(resource).Tag
	return strings.EqualFold(v, "stopped") ||
		(top == "clone" || top == "master") && (strings.EqualFold(v, "unpromoted") || strings.EqualFold(v, "slave"))
}

// inheritRestrictions keeps resources stopped or unmanaged after they have left the group or clone that made them so.
// The argument before is the earlier version of the edited resources, and root is the CIB that resolves its references.
// A resource that has joined another existing group follows that group, because it would otherwise stop the group.
func (c *Config) inheritRestrictions(before, root *etree.Element) {
	for _, old := range resourcesIn(before) {
		o, ok := c.Find(old.ID)
		if !ok || !grammar.IsResource(o.Element) || slices.Equal(ancestry(old.Element), ancestry(o.Element)) {
			continue
		}
		if group := o.Element.Parent(); group.Tag == "group" && !slices.Contains(ancestry(old.Element), document.ID(group)) &&
			document.ByID(before, "group", document.ID(group)) != nil {
			continue
		}
		for _, name := range restrictions {
			from, now := sourceOf(root, old.Element, name), sourceOf(c.root, o.Element, name)
			if from != nil && !slices.Contains(ancestry(o.Element), document.ID(from)) &&
				(now == nil || slices.Contains(ancestry(from), document.ID(now))) {
				c.copyRestriction(document.Resolved(root, from), o.Element, name)
			}
			c.keepHeld(root, old.Element, o.Element, name)
		}
	}
}

// keepHeld restricts a resource that another one held back although its own settings allowed it to run. It takes the old
// and the new version of the resource, and does nothing if the edit has given it another value.
func (c *Config) keepHeld(root, old, now *etree.Element, name string) {
	pair := func(root, e *etree.Element) *etree.Element {
		_, nv := rule.PrecedenceOf(root, e, "meta_attributes").Unconditional().Source(name)
		return nv
	}
	if restricts(pair(c.root, sourceOf(c.root, now, name)), now) || document.Get(pair(root, old), "value") != document.Get(pair(c.root, now), "value") {
		return
	}
	for _, holder := range c.holders(old, now, name) {
		if nv := pair(root, sourceOf(root, holder, name)); restricts(nv, now) {
			v := document.Get(nv, "value")
			c.note("%s gets %s=%s, because %s has held it back", document.ID(now), name, v, document.ID(holder))
			c.overruleMember(now, name, v, func(string, string) bool { return true })
			c.setPair(now, "meta_attributes", "", name, v)
			return
		}
	}
}

// holders returns the resources whose meta attribute affected the old version of a resource regardless of its own value,
// and does not affect the new version. For target-role, those are the earlier members of its former group. For the
// other attributes, they are its former parents.
func (c *Config) holders(old, now *etree.Element, name string) (list []*etree.Element) {
	for p := old.Parent(); p != nil && grammar.IsResource(p) && !slices.Contains(ancestry(now), document.ID(p)); p = p.Parent() {
		if name != "target-role" {
			list = append(list, p)
		} else if p.Tag == "group" && c.groupReplaces(p, document.New("rsc_order")) {
			members := p.SelectElements("primitive")
			list = members[:slices.Index(members, old)]
		}
	}
	return list
}

// ancestry returns the IDs of a resource and of the resources that contain it.
func ancestry(e *etree.Element) (ids []string) {
	for ; e != nil && grammar.IsResource(e); e = e.Parent() {
		ids = append(ids, document.ID(e))
	}
	return ids
}

// sourceOf returns the resource from which e gets a meta attribute: e itself, one that contains it, or nil.
func sourceOf(root, e *etree.Element, name string) *etree.Element {
	for ; e != nil && grammar.IsResource(e); e = e.Parent() {
		if _, nv := rule.PrecedenceOf(root, e, "meta_attributes").Source(name); nv != nil {
			return e
		}
	}
	return nil
}

// copyRestriction copies a meta attribute from a former parent to a resource, if it restricts the resource. Values that
// depend on a rule are copied with their rules.
func (c *Config) copyRestriction(from, to *etree.Element, name string) {
	const tag = "meta_attributes"
	var values []*etree.Element
	for set := range document.Children(from, tag) {
		if nv := document.ChildWith(set, "nvpair", "name", name); nv != nil {
			values = append(values, nv)
		}
	}
	at := slices.IndexFunc(values, func(nv *etree.Element) bool { return restricts(nv, to) })
	if at < 0 {
		return
	}
	c.note("%s inherits %s=%s from %s", document.ID(to), name, document.Get(values[at], "value"), document.ID(from))
	if len(values) == 1 && document.Child(values[0].Parent(), "rule") == nil {
		c.addPair(to, tag, "", name, document.Get(values[0], "value"))
		return
	}
	for _, nv := range values {
		set := document.Clone(nv.Parent())
		for _, other := range set.SelectElements("nvpair") {
			if document.Get(other, "name") != name {
				set.RemoveChild(other)
			}
		}
		for e := range document.All(set, "") {
			document.Unset(e, "id")
		}
		to.AddChild(set)
	}
	c.assignIDs(to, nil)
}

// ConstraintsFirst takes the IDs of objects that are about to be deleted, and returns the IDs with the constraints
// moved to the front. Constraints must be deleted first, because [Config.Delete] copies a deleted group's
// constraints to the group's members. Deleting the original constraints afterward would leave the copies behind.
func (c *Config) ConstraintsFirst(ids []string) []string {
	var first, rest []string
	for _, id := range ids {
		if o, ok := c.Find(id); ok && o.Kind.Section == "constraints" {
			first = append(first, id)
		} else {
			rest = append(rest, id)
		}
	}
	return append(first, rest...)
}
