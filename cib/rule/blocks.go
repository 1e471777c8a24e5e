// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rule

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/beevik/etree"
)

// Values maps names to values.
type Values = map[string]string

// Blocks reads the name-value pairs from the attribute sets of a parent element, and stores them in the given map.
// The tag selects the sets: instance_attributes, meta_attributes, cluster_property_set or utilization. A set is
// skipped if its rule is false. If a name occurs more than once, the value that is read first wins.
//
// The argument "first" is the ID of a set that is read before all others. The remaining sets are read in order of
// descending score. If two sets have equal scores, the set that comes later in the document takes precedence.
// Pacemaker breaks ties in the same way, although its manual says that the earlier set wins.
func Blocks(parent *etree.Element, tag, first string, in *Input, values Values) {
	if parent == nil {
		return
	}
	var blocks []*etree.Element
	for _, t := range slices.Backward(parent.Child) {
		if c, ok := t.(*etree.Element); ok && c.Tag == tag {
			blocks = append(blocks, c)
		}
	}
	if len(blocks) > 1 {
		sortBlocks(blocks, first)
	}
	for _, b := range blocks {
		readBlock(b, in, values)
	}
}

func sortBlocks(blocks []*etree.Element, first string) {
	sort.SliceStable(blocks, func(i, j int) bool {
		a, b := blocks[i], blocks[j]
		if first != "" {
			if a.SelectAttrValue("id", "") == first {
				return b.SelectAttrValue("id", "") != first
			}
			if b.SelectAttrValue("id", "") == first {
				return false
			}
		}
		return blockScore(a) > blockScore(b)
	})
}

func readBlock(b *etree.Element, in *Input, values Values) {
	if r := b.SelectElement("rule"); r != nil && !Holds(r, in) {
		return
	}
	if a := b.SelectElement("attributes"); a != nil {
		b = a
	}
	for _, t := range b.Child {
		p, ok := t.(*etree.Element)
		if !ok || p.Tag != "nvpair" {
			continue
		}
		name, value := p.SelectAttr("name"), p.SelectAttr("value")
		if name == nil || name.Value == "" || value == nil {
			continue
		}
		if strings.EqualFold(value.Value, "#default") {
			delete(values, name.Value)
		} else if _, has := values[name.Value]; !has {
			values[name.Value] = value.Value
		}
	}
}

// blockScore returns the score of a set, clamped to the range from -INFINITY to INFINITY.
func blockScore(e *etree.Element) int64 {
	s := e.SelectAttrValue("score", "0")
	switch s {
	case "INFINITY", "+INFINITY":
		return 1000000
	case "-INFINITY":
		return -1000000
	}
	n, err := strconv.ParseInt(strings.TrimPrefix(s, "+"), 10, 64)
	if err != nil {
		return 0
	}
	return min(max(n, -1000000), 1000000)
}
