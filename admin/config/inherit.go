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

// noteLostRestrictions warns the user that resources are about to lose restrictions by leaving a group or clone. The
// meta attributes of the group or clone might have kept those resources stopped, unpromoted or unmanaged. The method
// adds a note for each such attribute. Former members do not inherit these attributes, so the cluster may now start,
// promote or manage them.
func (c *Config) noteLostRestrictions(parent *etree.Element, members []string) {
	for _, option := range []struct {
		name      string
		restricts func(string) bool
	}{
		{"target-role", func(v string) bool {
			return slices.Contains([]string{"stopped", "unpromoted", "slave"}, strings.ToLower(v))
		}},
		{"is-managed", func(v string) bool { managed, valid := value.Bool(v); return valid && !managed }},
		{"maintenance", value.True},
	} {
		_, pair := rule.PrecedenceOf(c.root, parent, "meta_attributes").Source(option.name)
		if v := document.Get(pair, "value"); option.restricts(v) {
			c.note("the setting %s=%s of %s no longer applies to %s; if you still need it, "+
				"set it on each resource directly",
				option.name, v, document.ID(parent), strings.Join(members, ", "))
		}
	}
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
