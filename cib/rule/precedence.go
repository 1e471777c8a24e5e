// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rule

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Precedence lists an element's attribute sets in the order in which [Blocks] reads them. Editing tools use it to
// put a value where it takes effect. It includes the sets that the element refers to or inherits from a template.
type Precedence struct {
	config *etree.Element
	sets   []*etree.Element // each reference is replaced by its target
}

// PrecedenceOf ranks the sets with the given tag that apply to owner, which is an element of the CIB root or nil.
func PrecedenceOf(root, owner *etree.Element, tag string) Precedence {
	p := Precedence{config: document.Child(root, "configuration")}
	var template *etree.Element
	if id := document.Get(owner, "template"); id != "" {
		template = document.ChildWith(document.Child(p.config, "resources"), "template", "id", id)
	}
	for _, e := range []*etree.Element{template, owner} {
		for set := range document.Children(e, tag) {
			p.sets = append(p.sets, p.resolve(set))
		}
	}
	slices.Reverse(p.sets)
	first := ""
	if tag == "cluster_property_set" {
		first = "cib-bootstrap-options"
	}
	sortBlocks(p.sets, first)
	return p
}

// resolve returns the element that e refers to, or e itself.
func (p Precedence) resolve(e *etree.Element) *etree.Element {
	if ref := document.Get(e, "id-ref"); ref != "" {
		return cmp.Or(document.ByID(p.config, e.Tag, ref), e)
	}
	return e
}

func hasRule(set *etree.Element) bool { return document.Child(set, "rule") != nil }

// Unconditional returns the precedence of the sets that have no rule.
func (p Precedence) Unconditional() Precedence {
	p.sets = slices.DeleteFunc(slices.Clone(p.sets), hasRule)
	return p
}

// Source returns the set and the nvpair that decide the value of a name if all rules hold, or nil if no set has the
// name. If the set refers to an nvpair, the result is the target.
func (p Precedence) Source(name string) (set, pair *etree.Element) {
	for _, set := range p.sets {
		for nv := range document.Children(set, "nvpair") {
			if document.Get(nv, "name") == name || document.Get(nv, "name") == "" && document.Get(p.resolve(nv), "name") == name {
				return set, p.resolve(nv)
			}
		}
	}
	return nil, nil
}

// Prevails reports whether a new nvpair at the end of an existing set would decide the value of a name.
func (p Precedence) Prevails(set *etree.Element, name string) bool {
	source, _ := p.Source(name)
	at := slices.Index(p.sets, set)
	return source == nil || at >= 0 && at < slices.Index(p.sets, source)
}

// NewSet returns an empty set that prevails for a name once the caller has added it after the owner's other sets.
// The attrs are the alternating names and values of the set's XML attributes.
func (p Precedence) NewSet(tag, name string, attrs ...string) *etree.Element {
	set := document.New(tag, attrs...)
	if source, _ := p.Source(name); source != nil && blockScore(source) > 0 {
		document.Set(set, "score", document.Get(source, "score"))
	}
	return set
}

// Overridden returns a warning if giving a name this value in the unconditional set with the given ID has no effect,
// or has none while a rule holds. Otherwise it returns "".
func (p Precedence) Overridden(setID, name, value string) string {
	source, pair := p.Source(name)
	at := slices.IndexFunc(p.sets, func(set *etree.Element) bool { return document.ID(set) == setID })
	if source == nil || at < 0 || hasRule(p.sets[at]) || at <= slices.Index(p.sets, source) || document.Get(pair, "value") == value {
		return ""
	}
	text := "the set " + document.ID(source) + " takes precedence and gives " + name + " another value"
	if hasRule(source) {
		text += " while its rule holds"
	}
	return text
}
