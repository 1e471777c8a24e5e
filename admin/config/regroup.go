// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// LostAnchors examines a pending rollback, which must have the same base as c. It returns the sorted IDs of the
// resources that meet three conditions:
//
//   - The rollback changes the group or clone to which the resource belongs, or which it is.
//   - A constraint names the resource after the rollback.
//   - The edits in c rename the resource, or dissolve it if it is a group or clone.
//
// The edits pass the constraints of such a resource on to its successors. The rollback cannot follow them, and could
// leave a member without its constraint.
func (c *Config) LostAnchors(rollback *Config) (ids []string) {
	base, edited, restored := layoutsOf(c.base), layoutsOf(c.root), layoutsOf(rollback.root)
	addsResource := slices.ContainsFunc(slices.Collect(maps.Keys(edited)), func(id string) bool { return base[id] == "" })
	for con := range document.Children(document.Section(rollback.root, "constraints"), "") {
		for _, id := range grammar.Mentions(grammar.ObjectOf(con, "")) {
			if base[id] == "" || edited[id] != "" || restored[id] == base[id] {
				continue
			}
			if addsResource || document.ByID(document.Section(c.base, "resources"), "primitive", id) == nil {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// layoutsOf maps the ID of each resource to a description of the outermost resource that contains it. The description
// lists the IDs of that resource and of all its members, in order. A primitive outside any group or clone is therefore
// mapped to its own ID.
func layoutsOf(root *etree.Element) map[string]string {
	layouts := map[string]string{}
	for top := range document.Children(document.Section(root, "resources"), "") {
		var ids []string
		for e := range document.All(top, "") {
			if grammar.IsResource(e) {
				ids = append(ids, document.ID(e))
			}
		}
		layout := strings.Join(ids, " ")
		for _, id := range ids {
			layouts[id] = layout
		}
	}
	return layouts
}
