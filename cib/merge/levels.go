// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package merge

import (
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Shells number fencing levels by position, so one ID can name the levels of different nodes in two versions of a
// configuration. Matching them by ID would move devices from one node's level to another's.

// levelName identifies a fencing level by its target and index. It returns "" for a stub; see [prune].
func levelName(level *etree.Element) string {
	var parts []string
	for _, name := range []string{"target", "target-pattern", "target-attribute", "target-value", "index"} {
		if v, has := document.Lookup(level, name); has {
			parts = append(parts, name+"="+v)
		}
	}
	return strings.Join(parts, " ")
}

// renameDuplicateLevels gives the fencing levels of a merged document distinct IDs.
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
