// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// upgradeTo40 upgrades a CIB from schema 3.10 to 4.0. Pacemaker ignores any fencing level whose index is above
// maxLevel, and drops such a level during this upgrade. Quorate does use such levels. To preserve them,
// upgradeTo40 lowers their indexes before it upgrades the CIB.
func upgradeTo40(root *etree.Element, note func(string)) error {
	renumberLevels(root, note)
	return upgrade310(root, note)
}

// renumberLevels lowers the indexes of fencing levels. If a fencing target has any level with an index above
// maxLevel, all levels of that target are renumbered. The new indexes are consecutive, start at 1, and keep the
// order of the levels.
func renumberLevels(root *etree.Element, note func(string)) {
	levels := slices.Collect(document.Children(document.Section(root, "fencing-topology"), "fencing-level"))
	indexes := map[levelTarget][]int{}
	for _, l := range levels {
		target, index := parseLevel(l)
		if at, found := slices.BinarySearch(indexes[target], index); !found {
			indexes[target] = slices.Insert(indexes[target], at, index)
		}
	}
	for _, l := range levels {
		target, index := parseLevel(l)
		if lower := slices.Index(indexes[target], index) + 1; slices.Max(indexes[target]) > maxLevel && lower < index {
			document.Set(l, "index", strconv.Itoa(lower))
			note(fmt.Sprintf("WARNING: Changing the index of fencing level %s from %d to %d because the highest index is now %d",
				document.ID(l), index, lower, maxLevel))
		}
	}
}

// A levelTarget identifies the nodes to which a fencing level applies.
type levelTarget struct{ name, pattern, attribute, value string }

func parseLevel(l *etree.Element) (levelTarget, int) {
	index, _ := strconv.Atoi(document.Get(l, "index")) // The CIB has been validated.
	return levelTarget{
		name:      strings.ToLower(document.Get(l, "target")),
		pattern:   document.Get(l, "target-pattern"),
		attribute: document.Get(l, "target-attribute"),
		value:     document.Get(l, "target-value"),
	}, index
}
