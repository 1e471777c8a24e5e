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

// newerNames looks up a cluster option by one of its names. It returns those of the option's other names that take
// precedence over the given name.
func newerNames(name string) []string {
	o, known := Lookup(OfCluster, name)
	if !known {
		return nil
	}
	return o.allSpellings[:max(slices.Index(o.allSpellings, name), 0)]
}

// The Overriding function searches a cluster_property_set for an nvpair that sets the named option under a newer name.
// Such an nvpair overrides a setting that uses the given name. It returns nil if there is no such nvpair. Unlike
// [Synonym], it ignores the option's older names.
func Overriding(set *etree.Element, name string) *etree.Element {
	if pair := Synonym(set, name); slices.Contains(newerNames(name), document.Get(pair, "name")) {
		return pair
	}
	return nil
}

// Synonym searches a cluster_property_set for an nvpair that sets the named option under one of the option's other
// names. If there are several such nvpairs, Synonym returns the one that takes precedence. If there is none, it
// returns nil.
func Synonym(set *etree.Element, name string) *etree.Element {
	o, known := Lookup(OfCluster, name)
	if !known {
		return nil
	}
	for _, other := range o.allSpellings {
		if pair := document.ChildWith(set, "nvpair", "name", other); pair != nil && other != name && set.Tag == "cluster_property_set" {
			return pair
		}
	}
	return nil
}

// overriddenSynonyms reports a problem for each setting that is overridden. A setting is overridden if the CIB
// also sets the same option under a newer name, and to a different value.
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
			text := fmt.Sprintf("%s=%s has no effect, because %s=%s sets the same option: delete one of them",
				name, v, newer, c.values[newer])
			out = append(out, Problem{"", name, v, text})
		}
	}
	return out
}
