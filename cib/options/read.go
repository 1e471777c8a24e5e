// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
	"github.com/quorate/quorate/internal/invariant"
	"github.com/quorate/quorate/internal/value"
)

// A Cluster holds the cluster options of one CIB. The zero value returns the defaults.
type Cluster struct {
	values map[string]string // keyed by the name used in the CIB
}

// Read returns the cluster options of a CIB, evaluating rules at the time now. root may be nil.
func Read(root *etree.Element, now time.Time) Cluster {
	if root == nil {
		return Cluster{}
	}
	return Evaluate(document.Resolved(root, document.Section(root, "crm_config")), &rule.Input{Now: now})
}

// Evaluate returns the options in a crm_config element, which may be nil. Rules are
// evaluated against the given input. The property set cib-bootstrap-options takes
// precedence over all other sets.
func Evaluate(config *etree.Element, in *rule.Input) Cluster {
	values := map[string]string{}
	rule.Blocks(config, "cluster_property_set", "cib-bootstrap-options", in, values)
	return Cluster{values: values}
}

// Mentions reports whether any nvpair in crm_config sets the named cluster option. If no
// nvpair sets it, the option has its default value. Mentions is much faster than
// [Evaluate].
func Mentions(config *etree.Element, name string) bool {
	names := mustLookup(name).allSpellings
	for nv := range document.All(config, "nvpair") {
		if slices.Contains(names, nv.SelectAttrValue("name", "")) {
			return true
		}
	}
	return false
}

// Lookup finds an option by any of its names.
func Lookup(kind Kind, name string) (*Option, bool) {
	o, ok := indexOf(kind).byName[name]
	return o, ok
}

// mustLookup returns the definition of a cluster option. It panics if the name is unknown or
// the type is wrong, because that is a bug in the caller.
func mustLookup(name string, types ...Type) *Option {
	o, ok := Lookup(OfCluster, name)
	// Use a switch instead of invariant.Check. This function is called very often, and the arguments of
	// invariant.Check would be allocated on every call.
	switch {
	case !ok:
		invariant.Unreachable("%q is not a known cluster option", name)
	case len(types) > 0 && !slices.Contains(types, o.Type):
		invariant.Unreachable("cluster option %q is a %s, not a %v", name, o.Type, slices.Clone(types))
	}
	return o
}

// rawValue returns the raw value of an option, and reports whether it is set and valid.
func (c Cluster) rawValue(o *Option) (string, bool) {
	v, has := c.values[c.decidingName(o)]
	return v, has && o.Valid(v)
}

// decidingName returns the name whose value counts for an option. It may be one that is not set.
func (c Cluster) decidingName(o *Option) string {
	if o.prevails(o.Name, c.values[o.Name]) {
		return o.Name
	}
	for _, n := range o.allSpellings {
		if _, has := c.values[n]; has {
			return n
		}
	}
	return o.Name
}

// Set reports whether an option is set to a valid value.
func (c Cluster) Set(name string) bool {
	_, ok := c.rawValue(mustLookup(name))
	return ok
}

// Text returns the value of an option as text, or its default. The value of a Select option is returned in
// its canonical spelling.
func (c Cluster) Text(name string) string { return c.text(mustLookup(name)) }

func (c Cluster) text(o *Option) string {
	v, ok := c.rawValue(o)
	if !ok {
		return o.Default
	}
	if o.Type != Select {
		return v
	}
	v = findIgnoringCase(slices.Concat(o.Values, o.keywords), v)
	return cmp.Or(o.aliases[v], v)
}

// Bool returns the value of a boolean option.
func (c Cluster) Bool(name string) bool {
	v, _ := value.Bool(c.text(mustLookup(name, Boolean)))
	return v
}

// Duration returns the value of a duration or timeout option. Only a timeout can be negative.
func (c Cluster) Duration(name string) time.Duration {
	o := mustLookup(name, Duration, Timeout)
	text := strings.TrimSpace(c.text(o))
	if rest, negative := strings.CutPrefix(text, "-"); negative && o.Type == Timeout {
		d, _ := value.Duration(rest)
		return -d
	}
	d, _ := value.Duration(text)
	return d
}

// Int returns the value of a numeric option. INFINITY is returned as [value.Infinity].
func (c Cluster) Int(name string) int {
	text := c.text(mustLookup(name, Integer, Score, Percentage))
	if n, ok := value.Int(text); ok {
		return int(n)
	}
	n, _ := value.Score(text)
	return n
}

// Values returns a copy of all settings, keyed by the names used in the CIB.
func (c Cluster) Values() map[string]string { return maps.Clone(c.values) }
