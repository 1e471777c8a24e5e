// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/internal/sensitive"
)

// A generator builds a random configuration. The strings in the configuration contain characters and words that
// have a special meaning in the crm language or in XML.
type generator struct {
	*rapid.T
	ids int
}

func (g *generator) upTo(n int) int { return rapid.IntRange(0, n).Draw(g.T, "count") }

func (g *generator) oneOf(list ...string) string { return rapid.SampledFrom(list).Draw(g.T, "choice") }

func (g *generator) text() string {
	var b strings.Builder
	for range g.upTo(3) {
		b.WriteString(g.oneOf("a", "\n", " ", "#", `\`, `"`, "'", "\t", "\r", "=", ":", "$", "@", "<", "&", "{", "é", "\u00a0", "\u2028",
			"meta", "\nproperty x=1\n", "\n#", "- ", "\rproperty x=1", "\u0085", "\u202e", "\u200b", "\ufeff", "\x7f", "\u009b", "“", "–",
			"|", ">", "&quot;", grammar.Mask, `value="&#42;*****"`, "rule", "set", "xml"))
	}
	return b.String()
}

func (g *generator) name() string {
	if g.upTo(9) == 9 {
		return g.oneOf("n", "#") + g.text()
	}
	return g.oneOf("x", "y", "password")
}

// add creates an element with a unique ID, and sometimes with a comment.
func (g *generator) add(parent *etree.Element, tag string, attrs ...string) *etree.Element {
	g.ids++
	e := document.Add(parent, tag, append([]string{"id", fmt.Sprint(g.oneOf("z", "b"), g.ids)}, attrs...)...)
	if g.upTo(15) == 15 {
		e.CreateComment(g.text())
	}
	return e
}

func (g *generator) addRule(parent *etree.Element) {
	g.add(g.add(parent, "rule", "score", "5"), "expression", "attribute", g.name(), "operation", "eq", "value", g.text())
}

func (g *generator) addSets(parent *etree.Element, tag string) {
	for range g.upTo(2) {
		set := g.add(parent, tag)
		if g.upTo(4) == 4 {
			document.Set(set, "score", g.oneOf("1", "INFINITY"))
		}
		if g.upTo(4) == 4 {
			g.addRule(set)
		}
		for range g.upTo(2) {
			g.add(set, "nvpair", "name", g.name(), "value", g.text())
		}
	}
}

func (g *generator) addResource(parent *etree.Element, tags ...string) *etree.Element {
	at := g.upTo(len(tags) - 1)
	e := g.add(parent, tags[at])
	if g.upTo(3) == 3 {
		document.Set(e, "description", g.text())
	}
	g.addSets(e, g.oneOf("instance_attributes", "meta_attributes"))
	if e.Tag != "primitive" {
		g.addResource(e, tags[:at]...)
		return e
	}
	document.Set(e, "class", "stonith")
	document.Set(e, "type", g.name())
	if g.upTo(2) == 2 {
		g.addSets(g.add(document.Add(e, "operations"), "op", "name", g.name(), "interval", "5", "description", g.text()), "instance_attributes")
	}
	return e
}

func (g *generator) fill(c *Config) {
	g.addSets(c.section("crm_config", true), "cluster_property_set")
	g.addSets(document.Child(c.section("nodes", true), "node"), "instance_attributes")
	if g.upTo(3) == 3 {
		g.add(c.section("nodes", true), "node", "uname", "n"+g.text(), "description", "d"+g.text())
	}
	for range g.upTo(2) {
		rsc := g.addResource(c.section("resources", true), "primitive", "group", "clone")
		id := document.ID(slices.Collect(document.All(rsc, "primitive"))[0])
		switch g.upTo(7) {
		case 1:
			g.addRule(g.add(c.section("constraints", true), "rsc_location", "rsc", id))
		case 2:
			g.add(c.section("constraints", true), "rsc_location", "rsc-pattern", g.name(), "score", "1", "node", g.name())
		case 3:
			g.add(c.section("fencing-topology", true), "fencing-level", "target", g.name(), "index", g.oneOf("1", "2"), "devices", id)
		case 4:
			g.add(c.section("constraints", true), "rsc_ticket", "rsc", id, "ticket", g.name())
		case 5:
			g.add(c.section("constraints", true), "rsc_colocation", "rsc", id, "with-rsc", id, "score", "1", "node-attribute", g.text())
		case 6:
			bundle := g.add(c.section("resources", true), "bundle")
			document.Add(bundle, "podman", "image", g.text(), "options", g.text())
		}
	}
	g.addSets(c.section(g.oneOf("rsc_defaults", "op_defaults"), true), "meta_attributes")
	for range g.upTo(1) {
		g.addSets(g.add(g.add(c.section("alerts", true), "alert", "path", g.text()), "recipient", "value", g.text()), "meta_attributes")
	}
	for range g.upTo(1) {
		g.add(g.add(c.section("acls", true), "acl_role"), "acl_permission", "kind", "read", "xpath", g.text())
		document.Add(c.section("acls", true), "acl_target", "id", "u"+g.text())
	}
}

// The settings function describes a configuration as a list of lines. The lines contain everything that loading a
// backup must restore. They omit comments, and the IDs of the elements inside an object.
func settings(c *Config) []string {
	var lines []string
	objects := c.Objects()
	Sort(objects)
	for _, o := range objects {
		lines = append(lines, fmt.Sprint(o.Kind.Name, " ", o.ID, " ", grammar.Mentions(o)))
		for e := range document.All(withoutIDs(withMemberPlaceholders(o.Element)), "") {
			if e.Tag == grammar.Member {
				continue
			}
			e.SortAttrs()
			lines = append(lines, document.Path(e)+string(document.Compact(&etree.Element{Tag: e.Tag, Attr: e.Attr})))
		}
	}
	return lines
}

func TestSaveAndLoadRoundTrip(t *testing.T) {
	push := func(c *Config, list []grammar.Object) error { return c.Push(list, false) }
	methods := map[string]func(*Config, []grammar.Object) error{"update": (*Config).Update, "replace": (*Config).Replace, "push": push}
	rapid.Check(t, func(r *rapid.T) {
		g, saved := generator{T: r}, begin(t)
		g.fill(saved)
		objects := saved.Objects()
		Sort(objects)
		text := saved.Text(objects, grammar.Style{IDs: true, OneLine: g.upTo(1) == 1})
		shown := saved.Text(objects, grammar.Style{Hide: sensitive.Named}) + grammar.XML(saved.Root(), grammar.Style{})
		if !quote.Plain(strings.ReplaceAll(text+shown, "\n", "")) {
			r.Fatalf("the text contains control characters: %q", text+shown)
		}
		isXML := g.upTo(4) == 4
		if isXML {
			text = grammar.XML(saved.Document(objects, true), grammar.Style{IDs: true})
		}
		method := g.oneOf("replace", "update", "push")
		for i, c := range []*Config{begin(t), New(saved.Root(), nil)} {
			read := c.ReadText
			if isXML {
				read = ReadXML
			}
			list, err := read(strings.NewReader(text))
			if err == nil {
				err = methods[method](c, list)
			}
			if err == nil {
				_, err = document.Parse(document.Format(c.Root()))
			}
			if diff := cmp.Diff(settings(saved), settings(c)); err != nil || diff != "" {
				r.Fatalf("load %s into configuration %d: %v\n%s%s", method, i, err, text, diff)
			}
			for nv := range document.All(c.Root(), "nvpair") {
				if !schema.NCName(document.ID(nv)) {
					r.Fatalf("the ID %q is invalid", document.ID(nv))
				}
			}
		}
	})
}
