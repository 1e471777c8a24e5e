// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"fmt"
	"maps"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/value"
)

// prevails reports whether a setting counts even if the option is also set under its newer name.
func (o *Option) prevails(name, text string) bool {
	isTrue, ok := value.Bool(text)
	return o.prefersTrue && name == o.Name && isTrue && ok
}

// The Overriding function searches a cluster_property_set for an nvpair that sets the named option under another name,
// and would override a different value under the given name. It returns nil if there is no such nvpair.
func Overriding(set *etree.Element, name string) *etree.Element {
	pair := Synonym(set, name)
	if pair == nil {
		return nil
	}
	o, _ := Lookup(OfCluster, name)
	other, text := document.Get(pair, "name"), document.Get(pair, "value")
	isNewer := slices.Index(o.allSpellings, other) < slices.Index(o.allSpellings, name)
	if isTrue, _ := value.Bool(text); o.prevails(other, text) || isNewer && (isTrue || !o.prevails(name, "true")) {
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
// also sets the same option to a different value, under a name that takes precedence.
func (c Cluster) overriddenSynonyms() []Problem {
	var out []Problem
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		o, known := Lookup(OfCluster, name)
		if !known {
			continue
		}
		deciding := c.decidingName(o)
		if v := c.values[name]; slices.Contains(o.allSpellings, name) && c.values[deciding] != v {
			text := fmt.Sprintf("%s=%s has no effect, because %s=%s sets the same option: delete one of them",
				name, v, deciding, c.values[deciding])
			out = append(out, Problem{"", name, v, text})
		}
	}
	return out
}
