// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
)

// drawConfiguration returns a random CIB whose attribute sets have various scores, duplicate names and references.
func drawConfiguration(t *rapid.T) *etree.Element {
	pick := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "choice") }
	root := document.Empty("pacemaker-3.9")
	ids := map[string][]string{}
	add := func(parent *etree.Element, tag string, attrs ...string) *etree.Element {
		id := fmt.Sprint(tag, len(ids[tag]))
		ids[tag] = append(ids[tag], id)
		return document.Add(parent, tag, append(attrs, "id", id)...)
	}
	var references []*etree.Element
	addSets := func(parent *etree.Element, tag string) {
		for range rapid.IntRange(1, 3).Draw(t, "sets") {
			set := add(parent, tag, "score", pick("0", "1"))
			for range rapid.IntRange(1, 3).Draw(t, "pairs") {
				add(set, "nvpair", "name", pick("a", "b"), "value", pick("1", "2", "3"))
				switch pick("none", "pair", "renamed pair", "set") {
				case "pair":
					references = append(references, document.Add(set, "nvpair"))
				case "renamed pair":
					references = append(references, document.Add(set, "nvpair", "name", pick("a", "b")))
				case "set":
					references = append(references, document.Add(parent, tag))
				}
			}
		}
	}
	addSets(document.Section(root, "crm_config"), "cluster_property_set")
	for range 2 {
		addSets(add(document.Section(root, "resources"), "primitive", "class", "lsb", "type", "x"), "instance_attributes")
	}
	for _, e := range references {
		document.Set(e, "id-ref", pick(ids[e.Tag]...))
	}
	return root
}

// This test checks that the schema upgrade succeeds and does not change any option or parameter. That matters
// because the scheduler daemon reads an upgraded copy of the CIB, whereas the controller reads the stored CIB.
//
// The random configurations avoid the deprecated value "#default", because the upgrade does not always preserve
// its meaning. The stored CIB and the upgraded CIB can differ if a name occurs twice in an attribute set and its
// first value is "#default".
func TestUpgradedCIBHasTheSameSettings(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		settings := func(root *etree.Element) []map[string]string {
			c, err := Unpack(root, Settings{})
			if err != nil {
				t.Fatal(err)
			}
			all := []map[string]string{options.Read(root, time.Time{}).Values()}
			for _, id := range []string{"primitive0", "primitive1"} {
				all = append(all, c.Params(c.FindResource(id, MatchExact), nil))
			}
			return all
		}
		root := drawConfiguration(t)
		up, err := schema.Upgrade(root, schema.Newest())
		if err != nil {
			t.Fatalf("%v\n%s", err, document.Format(root))
		}
		if stored, upgraded := settings(root), settings(up.CIB); !slices.EqualFunc(stored, upgraded, maps.Equal) {
			t.Fatalf("got %v after the upgrade, want %v\n%s\n%s", upgraded, stored, document.Format(root), document.Format(up.CIB))
		}
	})
}
