// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/value"
)

// resourceAttributes lists the XML attributes of constraints that hold a resource ID, such as rsc. Each entry also
// lists the related attribute that holds the resource's role or action, such as rsc-role.
var resourceAttributes = []struct {
	tag, attr string
	// The field "more" names the XML attribute that holds the resource's role or action. The attribute has two names. A
	// resource set uses a name such as "role", and a constraint without sets uses a name such as "rsc-role".
	more []struct{ set, attr string }
}{
	{"rsc_location", "rsc", nil},
	{"rsc_ticket", "rsc", []struct{ set, attr string }{{"role", "rsc-role"}}},
	{"rsc_colocation", "rsc", []struct{ set, attr string }{{"role", "rsc-role"}}},
	{"rsc_colocation", "with-rsc", []struct{ set, attr string }{{"role", "with-rsc-role"}}},
	{"rsc_order", "first", []struct{ set, attr string }{{"action", "first-action"}}},
	{"rsc_order", "then", []struct{ set, attr string }{{"action", "then-action"}}},
}

// transferConstraints makes the constraints of the listed resources refer to another resource, such as their new group.
// If a constraint names exactly one listed resource, that name is replaced. If a constraint names several listed
// resources and no other resource, the group might make the constraint redundant (see [Config.groupReplaces]). A
// redundant constraint is deleted, unless it contradicts the group. All other constraints are left unchanged.
func (c *Config) transferConstraints(from []string, to *etree.Element) {
	for _, con := range c.section("constraints", false).ChildElements() {
		if !hasAnyValue(con, from) { // Parsing every constraint for every new group would be slow.
			continue
		}
		named := slices.Compact(slices.Sorted(slices.Values(grammar.Mentions(grammar.ObjectOf(con, "")))))
		listed := slices.DeleteFunc(slices.Clone(named), func(id string) bool { return !slices.Contains(from, id) })
		switch {
		case len(listed) == 1:
			renameReferences(con, listed[0], document.ID(to))
		case len(listed) > 1 && len(listed) == len(named) && c.groupReplaces(to, con):
			if contradictsGroup(con, to) {
				c.note("the constraint %s may contradict the group %s; change or delete one of them",
					document.ID(con), document.ID(to))
			} else {
				c.dropDangling(con)
			}
		}
	}
}

// hasAnyValue reports whether an attribute of the element or of a descendant has one of the values.
func hasAnyValue(e *etree.Element, values []string) bool {
	return slices.ContainsFunc(e.Attr, func(a etree.Attr) bool { return slices.Contains(values, a.Value) }) ||
		slices.ContainsFunc(e.Child, func(t etree.Token) bool {
			child, ok := t.(*etree.Element)
			return ok && hasAnyValue(child, values)
		})
}

// groupReplaces reports whether a group makes a constraint between its members redundant. An ordering constraint
// is redundant unless the group has ordered=false. A colocation constraint is redundant unless the group has
// collocated=false. The group can inherit either setting from rsc_defaults.
func (c *Config) groupReplaces(group, con *etree.Element) bool {
	option, ok := map[string]string{"rsc_order": "ordered", "rsc_colocation": "collocated"}[con.Tag]
	if !ok {
		return false
	}
	_, pair := rule.PrecedenceOf(c.root, group, "meta_attributes").Source(option)
	if pair == nil {
		_, pair = rule.PrecedenceOf(c.root, document.Section(c.root, "rsc_defaults"), "meta_attributes").Source(option)
	}
	return pair == nil || value.True(document.Get(pair, "value"))
}

// contradictsGroup reports whether a constraint between a group's members might conflict with
// the group. A colocation constraint conflicts if it has a negative score. An ordering
// constraint conflicts if it lists the members in a different order than the group does, or if
// it orders an action other than start.
func contradictsGroup(con, group *etree.Element) bool {
	if con.Tag == "rsc_colocation" {
		return slices.ContainsFunc(slices.Collect(document.All(con, "")), func(e *etree.Element) bool {
			score, _ := value.Score(document.Get(e, "score"))
			return score < 0
		})
	}
	var positions []int
	add := func(id string) {
		positions = append(positions, slices.IndexFunc(group.ChildElements(), func(e *etree.Element) bool { return document.ID(e) == id }))
	}
	for e := range document.All(con, "") {
		if e.Tag == "resource_ref" {
			add(document.ID(e))
		}
		for _, attr := range []string{"action", "first-action", "then-action"} {
			if action := document.Get(e, attr); action != "" && action != "start" {
				return true
			}
		}
	}
	if len(positions) == 0 {
		add(document.Get(con, "first"))
		add(document.Get(con, "then"))
	}
	return !slices.IsSorted(positions)
}

// mergeMembersInSets rewrites the resource sets of constraints, replacing the members of a group with the group
// itself. It rewrites a constraint only if the members are adjacent in a single resource set, and if the group
// keeps the relation that the set requires among them. It must be called when a group is cloned, because a constraint
// cannot refer to the members of a cloned group.
func (c *Config) mergeMembersInSets(group *etree.Element) {
	isOutside := func(ref *etree.Element) bool {
		return document.ChildWith(group, "primitive", "id", document.ID(ref)) == nil
	}
	for _, con := range c.section("constraints", false).ChildElements() {
		refs := slices.DeleteFunc(slices.Collect(document.All(con, "resource_ref")), isOutside)
		if len(refs) == 0 {
			continue
		}
		set := refs[0].Parent()
		rest := set.ChildElements()[slices.Index(set.ChildElements(), refs[0]):]
		if len(rest) < len(refs) || !slices.Equal(rest[:len(refs)], refs) || !c.groupKeepsSequence(group, refs) {
			continue
		}
		document.Set(refs[0], "id", document.ID(group))
		for _, ref := range refs[1:] {
			set.RemoveChild(ref)
		}
		c.simplifyConstraint(con)
	}
}

// groupKeepsSequence reports whether a group implies what a resource set requires among some of the group's members.
// The argument refs lists those members as they appear in the set.
func (c *Config) groupKeepsSequence(group *etree.Element, refs []*etree.Element) bool {
	set := refs[0].Parent()
	con := set.Parent()
	isSequential := value.True(cmp.Or(document.Get(set, "sequential"), "true"))
	if len(refs) == 1 || !isSequential || con.Tag != "rsc_order" && con.Tag != "rsc_colocation" {
		return true
	}
	among := document.New(con.Tag, "score", document.Get(con, "score"))
	part := document.Add(among, "resource_set", "action", document.Get(set, "action"))
	for _, ref := range refs {
		document.Add(part, "resource_ref", "id", document.ID(ref))
	}
	return c.groupReplaces(group, among) && !contradictsGroup(among, group)
}

// resourcesNeeded returns the number of resources in the simple form of a constraint, which is the form without
// resource sets. For example, a location constraint names one resource, and an ordering constraint names two.
func resourcesNeeded(con *etree.Element) (n int) {
	for _, a := range resourceAttributes {
		if con.Tag == a.tag {
			n++
		}
	}
	return n
}

// simplifyConstraint cleans up a constraint after one of its resource sets has lost a resource. If too few resources
// remain, it deletes the constraint. If the constraint can be written without resource sets and keep its meaning,
// simplifyConstraint rewrites it in that form.
func (c *Config) simplifyConstraint(con *etree.Element) {
	for _, set := range slices.Collect(document.Children(con, "resource_set")) {
		if document.Child(set, "resource_ref") == nil {
			con.RemoveChild(set)
			c.invalidate()
		}
	}
	refs := slices.Collect(document.All(con, "resource_ref"))
	switch needed := resourcesNeeded(con); {
	case slices.ContainsFunc(refs, c.needsSet):
	case len(refs) < needed:
		c.dropDangling(con)
	case len(refs) == needed && con.Tag != "rsc_location":
		c.removeResourceSets(con, refs)
	}
}

// needsSet reports whether a resource_ref must stay in a resource set, because the constraint would have a
// different meaning without sets. This is true in three cases. First, the resource_ref names a tag or a template.
// Second, the enclosing set has several members and sequential=false. Third, the enclosing set has an option other
// than sequential, role, action and require-all.
func (c *Config) needsSet(ref *etree.Element) bool {
	if o, ok := c.Find(document.ID(ref)); ok && !grammar.IsResource(o.Element) {
		return true
	}
	set := ref.Parent()
	return slices.ContainsFunc(set.Attr, func(a etree.Attr) bool {
		if a.Key == "sequential" {
			return !value.True(a.Value) && len(set.ChildElements()) > 1
		}
		return !slices.Contains([]string{"id", "role", "action", "require-all"}, a.Key)
	})
}

// removeResourceSets converts a constraint from resource sets to the simple form, which names the
// resources in attributes.
func (c *Config) removeResourceSets(con *etree.Element, refs []*etree.Element) {
	if con.Tag == "rsc_colocation" && refs[0].Parent() == refs[1].Parent() {
		// In a colocation set, each resource is placed with the previous resource. The simple form names the dependent
		// resource first.
		slices.Reverse(refs)
	}
	i := 0
	for _, a := range resourceAttributes {
		if con.Tag != a.tag {
			continue
		}
		document.Set(con, a.attr, document.ID(refs[i]))
		for _, m := range a.more {
			if v := document.Get(refs[i].Parent(), m.set); v != "" {
				document.Set(con, m.attr, v)
			}
		}
		i++
	}
	// The two forms of a constraint have different default actions. In a resource set, the action defaults to
	// "start". In a constraint without sets, then-action defaults to the value of first-action. Set then-action
	// explicitly, so that the conversion preserves the meaning.
	if document.Get(con, "first-action") != "" && document.Get(con, "then-action") == "" {
		document.Set(con, "then-action", "start")
	}
	for _, set := range slices.Collect(document.Children(con, "resource_set")) {
		con.RemoveChild(set)
	}
	c.invalidate()
}

// dropDangling deletes a constraint or similar object whose resources no longer exist. It also records
// a note that tells the user about the deletion.
func (c *Config) dropDangling(e *etree.Element) {
	o := grammar.ObjectOf(e, "")
	e.Parent().RemoveChild(e)
	c.invalidate()
	c.note("%s", danglingNote(o))
}

func danglingNote(o grammar.Object) string {
	return fmt.Sprintf("hanging %s:%s deleted", o.Kind.Name, o.ID)
}

func (c *Config) note(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

// Notes returns and clears the messages about side effects of recent changes.
func (c *Config) Notes() []string {
	notes := c.notes
	c.notes = nil
	return notes
}

// Delete removes an object from the configuration. If the object has member resources, the members stay in the
// configuration, and each member inherits the object's constraints, tags and restrictions. Deleting the last member of a group
// also deletes the group. Deleting a template also deletes the primitives that use the template.
func (c *Config) Delete(id string) error {
	o, ok := c.Find(id)
	if !ok {
		return c.missing(id, "")
	}
	before := document.Clone(outermost(o.Element))
	c.dissolve(o)
	c.inheritRestrictions(before, c.root)
	return nil
}

// dissolve is [Config.Delete] without the restrictions.
func (c *Config) dissolve(o grammar.Object) {
	for _, user := range c.TemplateUsers(o.ID) {
		if p, ok := c.Find(user); ok {
			c.remove(p.Element)
		}
	}
	var heirs []string
	for _, child := range o.Element.ChildElements() {
		if grammar.IsResource(child) {
			heirs = append(heirs, document.ID(child))
			c.section("resources", true).AddChild(child)
		}
	}
	// Deleting a cloned group also deletes the clone. The members therefore inherit constraints and tags from both
	// the group and the clone.
	for e := o.Element; len(heirs) > 0 && grammar.IsResource(e); e = e.Parent() {
		c.inheritConstraints(document.ID(e), heirs)
		c.inheritTags(document.ID(e), heirs)
	}
	c.remove(o.Element)
}

// TemplateUsers returns the IDs of the primitives that are based on a template.
func (c *Config) TemplateUsers(template string) []string {
	var ids []string
	for p := range document.All(c.section("resources", false), "primitive") {
		if used, ok := document.Lookup(p, "template"); ok && used == template {
			ids = append(ids, document.ID(p))
		}
	}
	return ids
}

// remove deletes an element and cleans up after it. Constraints and tags stop referring to the
// element, and a group or clone that is left empty is deleted too.
func (c *Config) remove(e *etree.Element) {
	id, parent := document.ID(e), e.Parent()
	parent.RemoveChild(e)
	c.invalidate()
	if grammar.IsResource(e) || e.Tag == "template" || e.Tag == "tag" {
		c.removeFromConstraints(id)
	}
	if e.Tag != "tag" {
		c.untag(id)
	}
	collection := parent.Tag == "group" || parent.Tag == "clone" || parent.Tag == "master"
	if collection && !slices.ContainsFunc(parent.ChildElements(), grammar.IsResource) {
		c.remove(parent)
	}
}

// removeFromConstraints removes a resource from all constraints.
func (c *Config) removeFromConstraints(id string) {
	for _, con := range c.section("constraints", false).ChildElements() {
		if slices.ContainsFunc(resourceAttributes, func(a struct {
			tag, attr string
			more      []struct{ set, attr string }
		},
		) bool {
			return a.tag == con.Tag && document.Get(con, a.attr) == id
		}) {
			c.dropDangling(con)
			continue
		}
		touched := false
		for _, ref := range slices.Collect(document.All(con, "resource_ref")) {
			if document.ID(ref) == id {
				ref.Parent().RemoveChild(ref)
				touched = true
			}
		}
		if touched {
			c.simplifyConstraint(con)
		}
	}
}

func (c *Config) untag(id string) {
	for _, tag := range c.section("tags", false).ChildElements() {
		for _, ref := range tag.ChildElements() {
			if document.ID(ref) == id {
				tag.RemoveChild(ref)
			}
		}
		if len(tag.ChildElements()) == 0 {
			c.dropDangling(tag)
		}
	}
}

// Erase removes objects from the configuration. If the argument is false, it removes everything except the nodes.
// If the argument is true, it removes only the nodes.
func (c *Config) Erase(nodes bool) {
	for _, s := range c.configuration().ChildElements() {
		if (s.Tag == "nodes") != nodes {
			continue
		}
		if s.Tag == "fencing-topology" {
			c.configuration().RemoveChild(s)
			continue
		}
		for _, e := range slices.Backward(s.ChildElements()) { // each removal renumbers the later siblings
			s.RemoveChild(e)
		}
	}
	c.invalidate()
}

// references lists, for each XML element, the attributes that refer to an object by ID.
var references = map[string][]string{
	"resource_ref": {"id"}, "obj_ref": {"id"}, "role_ref": {"id"}, "role": {"id"},
	"primitive": {"template"}, "acl_permission": {"reference"}, "read": {"ref"}, "write": {"ref"}, "deny": {"ref"},
	"rsc_location": {"rsc"}, "rsc_ticket": {"rsc"}, "rsc_colocation": {"rsc", "with-rsc"}, "rsc_order": {"first", "then"},
}

// Rename changes an object's ID and updates all references to it.
func (c *Config) Rename(id, to string) error {
	o, ok := c.Find(id)
	switch {
	case !ok:
		return c.missing(id, "")
	case o.Kind.Name == "node" || o.Kind.Name == grammar.FencingTopology:
		return fmt.Errorf("a %s cannot be renamed", o.Kind.Name)
	case c.taken(to):
		return fmt.Errorf("%s: id is already in use", to)
	}
	renameReferences(c.configuration(), o.ID, to)
	document.Set(o.Element, "id", to)
	c.invalidate()
	return nil
}

// renameReferences changes all references to an object within an element.
func renameReferences(within *etree.Element, id, to string) {
	for e := range document.All(within, "") {
		for _, attr := range references[e.Tag] {
			if document.Get(e, attr) == id && (e.Tag != "role" || isReference(e)) {
				document.Set(e, attr, to)
			}
		}
		if e.Tag == "fencing-level" {
			renameDevice(e, id, to)
		}
	}
}

func renameDevice(level *etree.Element, id, to string) {
	devices := splitComma(document.Get(level, "devices"))
	for i, d := range devices {
		if d == id {
			devices[i] = to
			document.Set(level, "devices", joinComma(devices))
		}
	}
}
