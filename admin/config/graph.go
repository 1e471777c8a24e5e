// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// Dot returns a Graphviz graph of the nodes, resources and constraints.
func (c *Config) Dot() string {
	var b strings.Builder
	b.WriteString("digraph configuration {\n")
	for _, o := range c.Objects() {
		switch {
		case o.Kind.Name == "node":
			name := document.Get(o.Element, "uname")
			fmt.Fprintf(&b, "\t%q [label=%q shape=box3d]\n", "node "+name, name)
		case o.Element.Parent().Tag == "resources":
			drawResource(&b, o.Element, "\t")
		case o.Kind.Section == "constraints":
			drawConstraint(&b, o)
		}
	}
	return b.String() + "}\n"
}

func drawResource(b *strings.Builder, e *etree.Element, indent string) {
	id := document.ID(e)
	if agent := cmp.Or(document.Get(e, "type"), document.Get(e, "template")); agent != "" {
		fmt.Fprintf(b, "%s%q [label=%q shape=box]\n", indent, id, id+"\n"+agent)
		return
	}
	fmt.Fprintf(b, "%ssubgraph %q {\n%[1]s\t%[3]q [label=%q shape=plaintext]\n", indent, "cluster_"+id, id, e.Tag+" "+id)
	previous := ""
	for _, inner := range e.ChildElements() {
		if !grammar.IsResource(inner) {
			continue
		}
		drawResource(b, inner, indent+"\t")
		if previous != "" {
			fmt.Fprintf(b, "%s\t%q -> %q\n", indent, previous, document.ID(inner))
		}
		previous = document.ID(inner)
	}
	b.WriteString(indent + "}\n")
}

// drawConstraint draws a constraint with two ends as an arrow. It draws any other constraint as a
// box connected to everything that it refers to.
func drawConstraint(b *strings.Builder, o grammar.Object) {
	get := func(name string) string { return document.Get(o.Element, name) }
	label := strings.TrimSpace(o.ID + " " + cmp.Or(get("score"), get("kind"), get("ticket")))
	style := cmp.Or(map[string]string{"order": "solid", "colocation": "dashed"}[o.Kind.Name], "dotted")
	from, to := cmp.Or(get("rsc"), get("first")), cmp.Or(get("with-rsc"), get("then"))
	if get("node") != "" {
		to = "node " + get("node")
	}
	if from != "" && to != "" {
		fmt.Fprintf(b, "\t%q -> %q [label=%q style=%s]\n", from, to, label, style)
		return
	}
	fmt.Fprintf(b, "\t%q [label=%q shape=note]\n", o.ID, o.Kind.Name+" "+label)
	for _, id := range append(grammar.Mentions(o), to) {
		if id != "" && id != get("node") {
			fmt.Fprintf(b, "\t%q -> %q [style=%s dir=none]\n", o.ID, id, style)
		}
	}
}
