// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// RegroupedByBoth returns the sorted IDs of the resources whose place in a group or clone is affected both by the
// edits in c and by those in other. The two must have the same base. Grouping, cloning, renaming and deleting a
// resource also rewrite its constraints, so a merge of two such edits can lose a constraint.
func (c *Config) RegroupedByBoth(other *Config) (ids []string) {
	base, ours, theirs := layoutsOf(c.base), layoutsOf(c.root), layoutsOf(other.root)
	for _, id := range slices.Sorted(maps.Keys(base)) {
		isNested := base[id] != id || ours[id] != "" || theirs[id] != ""
		if isNested && ours[id] != base[id] && theirs[id] != base[id] {
			ids = append(ids, id)
		}
	}
	return ids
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
