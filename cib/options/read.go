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

// A Cluster has the cluster options of one CIB. The zero value has the defaults.
type Cluster struct {
	values map[string]string // by the name under which each is set
}

// Read returns the cluster options of a CIB, whose root may be nil, at a time.
func Read(root *etree.Element, now time.Time) Cluster {
	if root == nil {
		return Cluster{}
	}
	return Evaluate(document.Section(root, "crm_config"), &rule.Input{Now: now})
}

// Evaluate reads crm_config, which may be nil, with the input for its rules. The
// set cib-bootstrap-options counts before all others.
func Evaluate(config *etree.Element, in *rule.Input) Cluster {
	values := map[string]string{}
	rule.Blocks(config, "cluster_property_set", "cib-bootstrap-options", in, values)
	return Cluster{values: values}
}

// Mentions reports whether a pair anywhere in crm_config names a cluster option. Where
// none does its default holds, which is found much faster so than by [Evaluate].
func Mentions(config *etree.Element, name string) bool {
	names := option(name).spelled
	for nv := range document.All(config, "nvpair") {
		if slices.Contains(names, nv.SelectAttrValue("name", "")) {
			return true
		}
	}
	return false
}

// Lookup finds the row of an option by any of its names.
func Lookup(kind Kind, name string) (*Option, bool) {
	o, ok := shelfOf(kind).byName[name]
	return o, ok
}

// option finds the row of a cluster option; an unknown name is a mistake in the
// program, not in the CIB.
func option(name string, types ...Type) *Option {
	o, ok := Lookup(OfCluster, name)
	invariant.Check(ok, "%q is no cluster option of the table", name)
	invariant.Check(len(types) == 0 || slices.Contains(types, o.Type), "cluster option %q is a %s, not a %v", name, o.Type, types)
	return o
}

// set returns the value of an option as it was written, where it can be used.
func (c Cluster) set(o *Option) (string, bool) {
	for _, n := range o.spelled {
		if v, has := c.values[n]; has {
			return v, o.Valid(v)
		}
	}
	return "", false
}

// Set reports whether an option is set to a value that it can have.
func (c Cluster) Set(name string) bool {
	_, ok := c.set(option(name))
	return ok
}

// Text returns an option as text: what is set, else the default. A word out of a
// list is spelled as in the table.
func (c Cluster) Text(name string) string {
	o := option(name)
	v, ok := c.set(o)
	if !ok {
		return o.Default
	}
	if o.Type != Select {
		return v
	}
	v = word(slices.Concat(o.Values, o.words), v)
	return cmp.Or(o.same[v], v)
}

// Bool returns an option of type boolean.
func (c Cluster) Bool(name string) bool {
	option(name, Boolean)
	v, _ := value.Bool(c.Text(name))
	return v
}

// Duration returns an option of type duration or timeout. Only a timeout can be
// negative.
func (c Cluster) Duration(name string) time.Duration {
	o := option(name, Duration, Timeout)
	text := strings.TrimSpace(c.Text(name))
	if rest, negative := strings.CutPrefix(text, "-"); negative && o.Type == Timeout {
		d, _ := value.Duration(rest)
		return -d
	}
	d, _ := value.Duration(text)
	return d
}

// Int returns an option that is a number; an infinity is ±[value.Infinity].
func (c Cluster) Int(name string) int {
	option(name, Integer, Score, Percentage)
	text := c.Text(name)
	if n, ok := value.Int(text); ok {
		return int(n)
	}
	n, _ := value.Score(text)
	return n
}

// Values returns all that is set, by the names used there. The map is the
// caller's.
func (c Cluster) Values() map[string]string { return maps.Clone(c.values) }
