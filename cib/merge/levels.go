// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Cluster shells such as crm generate the ID of a fencing level from the level's position in the list. The same ID
// can therefore belong to a level for one node in one version of a configuration, and to a level for another node
// in the next version. A merge that matched the levels by ID would move fence devices from one node to another.

// levelName identifies a fencing level by its target and index. It returns "" for other elements.
func levelName(level *etree.Element) string {
	var parts []string
	for _, name := range []string{"target", "target-pattern", "target-attribute", "target-value", "index"} {
		if v, has := document.Lookup(level, name); has {
			parts = append(parts, name+"="+v)
		}
	}
	return strings.Join(parts, " ")
}

// keyLevelsByName makes the merge match fencing levels by target and index (see [levelName]) instead of by ID. To
// that end, it replaces the keys of the levels in each given version of a fencing topology. If one version has
// several levels with the same target and index, the keys for that target and index also include the ID.
func keyLevelsByName(versions ...*siblings) {
	isShared := map[string]bool{"": true}
	for _, s := range versions {
		seen := map[string]bool{}
		for _, k := range s.keys {
			name := levelName(s.at[k])
			isShared[name] = isShared[name] || seen[name]
			seen[name] = true
		}
	}
	for _, s := range versions {
		renamed := siblings{at: map[childKey]*etree.Element{}}
		for _, k := range s.keys {
			level := s.at[k]
			if name := levelName(level); isShared[name] {
				k.name += " " + name
			} else {
				k.name = name
			}
			renamed.keys, renamed.at[k] = append(renamed.keys, k), level
		}
		*s = renamed
	}
}

// renameDuplicateLevels makes the IDs of the fencing levels in a merged document distinct.
func renameDuplicateLevels(root *etree.Element) {
	seen := map[string]bool{}
	for level := range document.Children(document.At(root, "configuration", "fencing-topology"), "fencing-level") {
		for n := 2; seen[document.ID(level)]; n++ {
			if id := fmt.Sprintf("%s-%d", document.ID(level), n); document.ByID(root, "", id) == nil {
				document.Set(level, "id", id)
			}
		}
		seen[document.ID(level)] = true
	}
}
