// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// touchedBy returns the elements of the configuration that a write changes, in their old and in their new form. A changed
// resource contributes all its elements, together with those of its group or clone.
func touchedBy(w Write) (before, after []*etree.Element) {
	collectIn := func(list *[]*etree.Element) func(document.Trail, *etree.Element) {
		return func(above document.Trail, e *etree.Element) {
			switch {
			case len(above) < 2 || above[1].Tag != "resources":
				*list = append(*list, e)
			case len(above) == 2:
				*list = slices.AppendSeq(*list, document.All(e, ""))
			}
		}
	}
	old, next := document.Child(w.Before, "configuration"), document.Child(w.After, "configuration")
	if old == nil || next == nil {
		return slices.Collect(document.All(old, "")), slices.Collect(document.All(next, ""))
	}
	document.Compare(old, next, collectIn(&before), collectIn(&after))
	return before, after
}

// concerns reports whether a change can affect a rule. Any rule can be affected through a template or a reference.
func (c *change) concerns(r rule) bool {
	matters := func(e *etree.Element) bool {
		return e.Tag == "template" || document.Get(e, "template") != "" || document.Get(e, "id-ref") != "" || r.reads(e)
	}
	return r.reads == nil || slices.ContainsFunc(c.oldElements, matters) || slices.ContainsFunc(c.newElements, matters)
}

// removesAgent reports whether a change takes a primitive or a template away, or gives it another agent.
func (c *change) removesAgent() bool {
	identity := func(e *etree.Element) [5]string {
		return [...]string{document.ID(e), document.Get(e, "class"), document.Get(e, "provider"), document.Get(e, "type"), document.Get(e, "template")}
	}
	namesAgent := func(e *etree.Element) bool { return e.Tag == "primitive" || e.Tag == "template" }
	remains := map[[5]string]bool{}
	for _, e := range c.newElements {
		if namesAgent(e) {
			remains[identity(e)] = true
		}
	}
	return slices.ContainsFunc(c.oldElements, func(e *etree.Element) bool { return namesAgent(e) && !remains[identity(e)] })
}

// hasValue returns a function that reports whether an element is an nvpair with the given value.
func hasValue(value string) func(*etree.Element) bool {
	return func(e *etree.Element) bool { return e.Tag == "nvpair" && document.Get(e, "value") == value }
}
