// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rule

import (
	"cmp"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// A Precedence lists an element's attribute sets in the order in which [Blocks] reads them. The list includes sets
// that the element refers to by id-ref, and sets that it inherits from a template. Editing tools use the list to
// find the set in which a new value will take effect.
type Precedence struct {
	config *etree.Element
	sets   []*etree.Element // each reference is replaced by its target
}

// PrecedenceOf returns an element's attribute sets in order of precedence. It includes only the sets with the given
// tag. The element is passed in the argument "owner" and may be nil. The argument "root" is the CIB that contains the
// element.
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

// resolve returns the element that the id-ref attribute of e refers to. It returns e itself if e has no id-ref or
// if the target does not exist.
func (p Precedence) resolve(e *etree.Element) *etree.Element {
	if ref := document.Get(e, "id-ref"); ref != "" {
		return cmp.Or(document.ByID(p.config, e.Tag, ref), e)
	}
	return e
}

func hasRule(set *etree.Element) bool { return document.Child(set, "rule") != nil }

// Unconditional returns a copy of p that contains only the sets without a rule.
func (p Precedence) Unconditional() Precedence {
	p.sets = slices.DeleteFunc(slices.Clone(p.sets), hasRule)
	return p
}

// Source returns the nvpair that supplies the effective value of the named attribute, together with its set. It
// assumes that all rules are true, and follows an nvpair's id-ref. Both results are nil if no set has the attribute.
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

// Prevails reports whether a new nvpair with the given name would take effect if it were appended to set. The result
// is false if an existing nvpair would override it.
func (p Precedence) Prevails(set *etree.Element, name string) bool {
	source, _ := p.Source(name)
	at := slices.Index(p.sets, set)
	return source == nil || at >= 0 && at < slices.Index(p.sets, source)
}

// NewSet returns an empty attribute set whose score is high enough to override the current value of the named
// attribute. The caller must add the new set after the element's existing sets. The variadic arguments give the
// XML attributes of the new set, as alternating names and values.
func (p Precedence) NewSet(tag, name string, attrs ...string) *etree.Element {
	set := document.New(tag, attrs...)
	if source, _ := p.Source(name); source != nil && blockScore(source) > 0 {
		document.Set(set, "score", document.Get(source, "score"))
	}
	return set
}

// Overridden checks whether another attribute set would override a name-value pair. The argument setID identifies the
// set that holds the pair. It returns a warning if a set with higher precedence has a different value for the name. If
// the overriding set has a rule, the warning says that the override applies only while the rule is true. Overridden
// returns "" if the value is not overridden, or if the pair's own set has a rule.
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
