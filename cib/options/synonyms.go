// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"fmt"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// Synonyms returns the nvpairs of a crm_config element that set the named cluster option under another name, without a
// rule. The newest name takes precedence, so a tool that changes an option must change these nvpairs too.
func Synonyms(config *etree.Element, name string) []*etree.Element {
	o, known := Lookup(OfCluster, name)
	if !known {
		return nil
	}
	var pairs []*etree.Element
	for set := range document.Children(config, "cluster_property_set") {
		for pair := range document.Children(set, "nvpair") {
			other := document.Get(pair, "name")
			if other != name && slices.Contains(o.allSpellings, other) && document.ID(pair) != "" && document.Child(set, "rule") == nil {
				pairs = append(pairs, pair)
			}
		}
	}
	return pairs
}

// overriddenSynonyms lists the settings that have no effect because the same option has another value under a newer name.
func (c Cluster) overriddenSynonyms() []Problem {
	var out []Problem
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		o, known := Lookup(OfCluster, name)
		if !known {
			continue
		}
		at := slices.IndexFunc(o.allSpellings, func(n string) bool { _, has := c.values[n]; return has })
		if v := c.values[name]; at >= 0 && c.values[o.allSpellings[at]] != v {
			newer := o.allSpellings[at]
			out = append(out, Problem{"", name, v, fmt.Sprintf("%s=%s has no effect, because %s=%s sets the same option: delete one of them",
				name, v, newer, c.values[newer])})
		}
	}
	return out
}
