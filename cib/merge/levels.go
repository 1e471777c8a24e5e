// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Cluster shells such as crm derive the IDs of fencing levels from their positions. In two versions of a
// configuration, the same ID can therefore belong to levels of different nodes. Matching the levels by ID would
// move fence devices from one node to another.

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

// keyLevelsByName changes the keys of the fencing levels in several versions of a fencing topology, so that levels
// are matched by [levelName] instead of by ID. If any version has several elements with the same levelName, the
// keys of the elements with that name include the ID as well.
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
