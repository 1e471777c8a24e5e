// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	cibrule "github.com/quorate/quorate/cib/rule"
)

// WaiverOption is the cluster option that lists the waived rules.
const WaiverOption = "waived-rules"

// A config is one CIB in the form that the rules read. Its elements may be shared with other versions of the document, so
// their Parent method must not be used.
type config struct {
	root    *etree.Element
	now     time.Time
	options options.Cluster
	waivers []string
	// The primitives function returns the configured primitives in document order.
	primitives func() []*primitive
}

func newConfig(root *etree.Element, now time.Time) *config {
	c := &config{root: root, now: now, options: options.Read(root, now)}
	c.waivers = strings.Fields(strings.ReplaceAll(c.options.Text(WaiverOption), ",", " "))
	c.primitives = sync.OnceValue(c.readPrimitives)
	return c
}

// An agent identifies a resource agent or a fence agent.
type agent struct{ class, provider, kind string }

func (a agent) String() string {
	if a.provider == "" {
		return a.class + ":" + a.kind
	}
	return a.class + ":" + a.provider + ":" + a.kind
}

// A primitive is a configured primitive resource. Its id-ref references are resolved.
type primitive struct {
	id string
	agent
	element  *etree.Element
	template *etree.Element   // nil if the primitive has none
	parents  []*etree.Element // the enclosing group, clone or bundle, outermost first
	now      time.Time
}

func (c *config) readPrimitives() []*primitive {
	resources := document.Resolved(c.root, document.Section(c.root, "resources"))
	templates := map[string]*etree.Element{}
	for t := range document.Children(resources, "template") {
		templates[document.ID(t)] = t
	}
	var all []*primitive
	var visit func(e *etree.Element, parents []*etree.Element)
	visit = func(e *etree.Element, parents []*etree.Element) {
		for child := range document.Children(e, "") {
			switch child.Tag {
			case "group", "clone", "master", "bundle":
				visit(child, append(slices.Clip(parents), child))
			case "primitive":
				p := &primitive{id: document.ID(child), element: child, parents: parents, now: c.now}
				named := child
				if id := document.Get(child, "template"); templates[id] != nil && id != "" {
					named, p.template = templates[id], templates[id]
				}
				p.agent = agent{document.Get(named, "class"), document.Get(named, "provider"), document.Get(named, "type")}
				all = append(all, p)
			}
		}
	}
	visit(resources, nil)
	return all
}

// params returns the primitive's parameters. Values that depend on a node are left out.
func (p *primitive) params() map[string]string { return p.values("instance_attributes") }

// meta returns the primitive's meta-attributes, without those of rsc_defaults.
func (p *primitive) meta() map[string]string { return p.values("meta_attributes") }

// values reads the sets with one tag from the primitive, its template and its parents. The nearest value wins.
func (p *primitive) values(tag string) map[string]string {
	values := map[string]string{}
	in := &cibrule.Input{Now: p.now, Class: p.class, Provider: p.provider, Type: p.kind}
	cibrule.Blocks(p.element, tag, "", in, values)
	cibrule.Blocks(p.template, tag, "", in, values)
	for i := range p.parents {
		cibrule.Blocks(p.parents[len(p.parents)-1-i], tag, "", in, values)
	}
	return values
}
