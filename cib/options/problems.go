// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/value"
)

// A Problem describes a setting that probably does not do what the administrator intended.
type Problem struct {
	Place string // the resource, operation or section of the setting; "" for a cluster option
	Name  string // the option name as written in the CIB
	Value string
	Text  string // a complete one-line description
}

// String returns p.Text.
func (p Problem) String() string { return p.Text }

// maxProblems is the maximum number of problems reported for one CIB.
const maxProblems = 1000

// Problems lists the cluster options that have invalid values, sorted by name.
func (c Cluster) Problems() []Problem {
	var out []Problem
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		if o, ok := Lookup(OfCluster, name); ok && !o.Valid(c.values[name]) {
			out = append(out, invalidValue(o, "", name, c.values[name]))
		}
	}
	return out
}

// Problems lists the questionable settings of a CIB: invalid values, names that look like misspelled
// options, and options that have no effect. It ignores names that resemble no option, because agents and
// tools store their own data next to the options.
func Problems(root *etree.Element, now time.Time) []Problem {
	if root == nil {
		return nil
	}
	f := problemFinder{cluster: Read(root, now)}
	f.list = append(f.cluster.Problems(), f.cluster.overriddenSynonyms()...)
	config := document.Child(root, "configuration")
	for set := range document.Children(document.Child(config, "crm_config"), "cluster_property_set") {
		f.checkPairs("", set, OfCluster)
	}
	f.checkResources(document.Child(config, "resources"))
	for set := range document.Children(document.Child(config, "rsc_defaults"), "meta_attributes") {
		f.checkPairs("rsc_defaults", set, OfPrimitive, OfCollection)
	}
	for set := range document.Children(document.Child(config, "op_defaults"), "meta_attributes") {
		f.checkPairs("op_defaults", set, OfOperation)
	}
	f.checkSections(config)
	return f.list
}

// A problemFinder collects the problems in the settings of one CIB.
type problemFinder struct {
	cluster Cluster
	list    []Problem
}

func (f *problemFinder) add(p Problem) {
	if len(f.list) < maxProblems && !slices.Contains(f.list, p) {
		f.list = append(f.list, p)
	}
}

// checkResources checks the resources below parent, recursively.
func (f *problemFinder) checkResources(parent *etree.Element) {
	for e := range document.Children(parent, "") {
		id := document.ID(e)
		for set := range document.Children(e, "meta_attributes") {
			f.checkPairs(id, set, OfPrimitive, OfCollection)
		}
		for op := range document.Children(document.Child(e, "operations"), "op") {
			place := id + " " + document.Get(op, "name")
			for _, a := range op.Attr {
				if _, ok := Lookup(OfOperation, a.Key); !ok {
					continue // the schema checks the other attributes
				}
				if p, bad := Check(place, a.Key, a.Value, OfOperation); bad {
					f.add(p)
				}
			}
			for set := range document.Children(op, "meta_attributes") {
				f.checkPairs(place, set, OfOperation)
			}
		}
		f.checkAgentName(id, e)
		if document.Get(e, "class") == "stonith" {
			for set := range document.Children(e, "instance_attributes") {
				f.checkDeviceParams(id, set)
			}
		}
		switch e.Tag {
		case "group", "clone", "master", "bundle":
			f.checkResources(e)
		}
	}
}

// checkAgentName checks the agent name of a primitive or template. The schema accepts any text as a name. Without
// this check, the only sign of an invalid name would be that the cluster reports the agent as not installed.
func (f *problemFinder) checkAgentName(id string, e *etree.Element) {
	class, classed := document.Lookup(e, "class")
	if !classed {
		return
	}
	if why := Unsupported(class, document.Get(e, "provider"), document.Get(e, "type")); why != "" {
		f.add(Problem{id, "class", class, id + ": " + why})
	}
	for _, key := range []string{"provider", "type"} {
		name, has := document.Lookup(e, key)
		plain := name
		if key == "type" && (class == "systemd" || class == "service") {
			// Allow backslashes and leading dashes in a unit name, because systemd uses backslash escapes and
			// encodes '/' as '-'.
			plain = strings.TrimLeft(strings.ReplaceAll(name, `\`, "_"), "-")
		}
		if key == "type" && class == "stonith" {
			plain = strings.TrimPrefix(name, "external/") // a cluster-glue plugin
		}
		if has && !value.PlainName(plain) {
			f.add(Problem{id, key, name, fmt.Sprintf("%s: %s %q is not a valid agent name: use only letters, digits and ._-@:+",
				id, key, name)})
		}
	}
}

// checkDeviceParams checks the names of a fence device's pcmk_* parameters. Package
// crmd/fencing checks their values.
func (f *problemFinder) checkDeviceParams(id string, set *etree.Element) {
	for nv := range document.Children(set, "nvpair") {
		name, v := document.Get(nv, "name"), document.Get(nv, "value")
		if o, known := Lookup(OfDevice, name); !strings.HasPrefix(name, "pcmk") || known && !o.Valid(v) {
			continue
		}
		if p, bad := Check(id, name, v, OfDevice); bad {
			f.add(p)
		}
	}
}

// checkPairs checks each nvpair in a set against the definitions of the options of the given
// kinds.
func (f *problemFinder) checkPairs(place string, set *etree.Element, kinds ...Kind) {
	if list := document.Child(set, "attributes"); list != nil {
		set = list // Pacemaker 1.0 wrapped the nvpairs in this element
	}
	for nv := range document.Children(set, "nvpair") {
		name := document.Get(nv, "name")
		v, has := document.Lookup(nv, "value")
		if name == "" || !has || strings.EqualFold(v, "#default") {
			continue
		}
		o := find(kinds, name)
		// The message for an invalid value normally names the fallback value that is used instead. Omit the fallback
		// if this nvpair is not in effect anyway, for example because another set overrides it.
		if o != nil && o.Kind == OfCluster && !o.Valid(v) && f.cluster.values[name] != v {
			f.add(Problem{place, name, v, fmt.Sprintf("%s: %q is not a %s", name, v, o.describeValidValues())})
		} else if p, bad := Check(place, name, v, kinds...); bad {
			f.add(p)
		}
	}
}

// Check checks one setting against the options of the given kinds, and reports whether it has a problem.
func Check(place, name, v string, kinds ...Kind) (p Problem, bad bool) {
	o := find(kinds, name)
	if o == nil {
		meant := nearest.Word(name, optionNames(kinds))
		return Problem{place, name, v, fmt.Sprintf("%s%q is not an option: did you mean %q?", placePrefix(place), name, meant)}, meant != ""
	}
	if !o.Valid(v) {
		return invalidValue(o, place, name, v), true
	}
	if o.Name == "stonith-watchdog-timeout" && (Cluster{values: map[string]string{o.Name: v}}).Duration(o.Name) < 0 {
		return Problem{place, name, v, fmt.Sprintf("%s=%s arms each node's watchdog with 5s and ignores SBD_WATCHDOG_TIMEOUT: "+
			"set it to twice the watchdog timeout that you want, or to 0", name, v)}, true
	}
	idle := o.Idle != "" && !o.isDefault(v)
	return Problem{place, name, v, fmt.Sprintf("%s%s=%s has no effect: %s", placePrefix(place), name, v, o.Idle)}, idle
}

// checkSections reports a problem for each configuration section that has content but no
// effect.
func (f *problemFinder) checkSections(config *etree.Element) {
	for _, o := range Of(OfConfiguration) {
		for e := range document.Children(document.Child(config, o.Name), "") {
			if o.Idle != "" {
				f.add(Problem{o.Name, document.ID(e), "", fmt.Sprintf("%s %s has no effect: %s", e.Tag, document.ID(e), o.Idle)})
			}
		}
	}
}

func find(kinds []Kind, name string) *Option {
	for _, k := range kinds {
		if o, ok := Lookup(k, name); ok {
			return o
		}
	}
	return nil
}

// optionNames lists all names of the options of the given kinds.
func optionNames(kinds []Kind) []string {
	var out []string
	for _, k := range kinds {
		for _, o := range Of(k) {
			out = append(out, o.Names()...)
		}
	}
	return out
}

// isDefault reports whether v is equivalent to the option's default.
func (o *Option) isDefault(v string) bool {
	switch o.Type {
	case Boolean:
		return value.True(v) == value.True(o.Default)
	case Duration, Timeout:
		a, _ := value.Duration(v)
		b, _ := value.Duration(o.Default)
		return a == b && !strings.HasPrefix(v, "-")
	case Integer, Score, Percentage, Port:
		a, _ := value.Score(v)
		b, _ := value.Score(o.Default)
		return a == b
	case Select, String:
	}
	return strings.EqualFold(v, o.Default)
}

// placePrefix returns the "place: " prefix of a message, or "" if place is empty.
func placePrefix(place string) string {
	if place == "" {
		return ""
	}
	return place + ": "
}

// invalidValue returns the problem for an invalid value, including the value that is used instead.
func invalidValue(o *Option, place, name, v string) Problem {
	instead := cmp.Or(o.fallback, o.Default)
	if o.Type == Boolean && (o.Kind == OfPrimitive || o.Kind == OfCollection) {
		instead = "false" // Pacemaker uses false regardless of the default
	}
	using := "ignoring it"
	if instead != "" {
		using = "using " + instead
	}
	return Problem{place, name, v, fmt.Sprintf("%s%s: %q is not a %s; %s", placePrefix(place), name, v, o.describeValidValues(), using)}
}

// describeValidValues describes an option's valid values. The text completes a message of
// the form "X is not a ...".
func (o *Option) describeValidValues() string {
	switch o.Type {
	case Boolean:
		return "boolean (true, false)"
	case Duration, Timeout:
		if o.positive {
			return "duration above 0 (such as 30s, 5min, PT2M)"
		}
		return "duration (such as 30s, 5min, PT2M)"
	case Select:
		return "valid value (" + strings.Join(o.Values, ", ") + ")"
	case Percentage:
		return "percentage (such as 80%)"
	case Integer, Score, Port, String:
	}
	if o.positive {
		return "number above 0"
	}
	return "number"
}
