// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/rule"
)

// oldSettings lists settings under their current name, followed by the cluster properties that schema 2.10 fell back
// on, in the order in which they were tried.
var oldSettings = []struct {
	section string
	names   []string
}{
	{"rsc_defaults", []string{"resource-stickiness", "default-resource-stickiness", "default_resource_stickiness"}},
	{"op_defaults", []string{"timeout", "default-action-timeout", "default_action_timeout"}},
	{"crm_config", []string{"stonith-enabled", "stonith_enabled"}},
}

// drawOldConfiguration returns a CIB whose properties and defaults are spread over sets with scores and date rules.
func drawOldConfiguration(t *rapid.T) *etree.Element {
	pick := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "choice") }
	root, count := document.Empty("pacemaker-2.10"), 0
	add := func(parent *etree.Element, tag string, attrs ...string) *etree.Element {
		count++
		return document.Add(parent, tag, append(attrs, "id", fmt.Sprint("e", count))...)
	}
	addSets := func(parent *etree.Element, tag string, names ...string) {
		for range rapid.IntRange(0, 3).Draw(t, "sets") {
			set := add(parent, tag, "score", pick("0", "0", "5", "-INFINITY"))
			if start := pick("", "2020-01-01", "2030-01-01"); start != "" {
				add(add(set, "rule", "score", "0"), "date_expression", "operation", "gt", "start", start)
			}
			for range rapid.IntRange(0, 3).Draw(t, "pairs") {
				add(set, "nvpair", "name", pick(names...), "value", fmt.Sprint(count))
			}
		}
	}
	properties := []string{"stonith-enabled"}
	for _, s := range oldSettings {
		properties = append(properties, s.names[1:]...)
		if s.section != "crm_config" && pick("absent", "present") == "present" {
			addSets(document.Add(document.Child(root, "configuration"), s.section), "meta_attributes", s.names[0], "other")
		}
	}
	addSets(document.Section(root, "crm_config"), "cluster_property_set", properties...)
	if sets := document.Section(root, "crm_config").ChildElements(); len(sets) > 0 && pick("no", "yes") == "yes" {
		document.Set(rapid.SampledFrom(sets).Draw(t, "bootstrap"), "id", "cib-bootstrap-options")
	}
	return root
}

// valueAt returns the value that a section gives to a name at the start of a year, or "".
func valueAt(root *etree.Element, section, name string, year int) string {
	owner := document.Child(document.Child(root, "configuration"), section)
	tag := "meta_attributes"
	if section == "crm_config" {
		tag = "cluster_property_set"
	}
	owner = document.Clone(cmp.Or(owner, document.New(section)))
	in := &rule.Input{Now: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, set := range owner.ChildElements() {
		if r := document.Child(set, "rule"); r != nil && !rule.Holds(r, in) {
			owner.RemoveChild(set)
		}
	}
	_, pair := rule.PrecedenceOf(root, owner, tag).Source(name)
	return document.Get(pair, "value")
}

func TestUpgradeKeepsTheEffectiveValueOfObsoleteProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		root := drawOldConfiguration(t)
		up, err := Upgrade(root, Latest())
		if err != nil {
			t.Fatalf("%v\n%s", err, document.Format(root))
		}
		for _, s := range oldSettings {
			for _, year := range []int{2015, 2025, 2035} {
				want := valueAt(root, s.section, s.names[0], year)
				for _, old := range s.names[1:] {
					want = cmp.Or(want, valueAt(root, "crm_config", old, year))
				}
				if got := valueAt(up.CIB, s.section, s.names[0], year); got != want {
					t.Fatalf("%s is %q in %d, want %q\n%s\n%s",
						s.names[0], got, year, want, document.Format(root), document.Format(up.CIB))
				}
			}
		}
	})
}
