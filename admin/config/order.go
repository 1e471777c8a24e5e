// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// optionSections lists the sections in which the order of the objects decides their precedence.
var optionSections = []string{"crm_config", "rsc_defaults", "op_defaults"}

// orderOptionSets reorders the configuration's sets of options (property, rsc_defaults and op_defaults).
// Afterward, the sets have the same order in the configuration as in the given list.
func (c *Config) orderOptionSets(list []grammar.Object) {
	for _, name := range optionSections {
		section := c.section(name, false)
		var wanted []*etree.Element
		for _, o := range list {
			if now, ok := c.findCounterpart(o); ok && now.Element.Parent() == section {
				wanted = append(wanted, now.Element)
			}
		}
		c.reorder(section, wanted)
	}
}

// reorder rearranges sets of options within a section, so that they have the same order as in the given list. It
// does nothing if the list has duplicates. It also does nothing if the section has an unlisted set between two
// listed sets. Moving a listed set past the unlisted set would change the precedence between those two sets.
func (c *Config) reorder(section *etree.Element, wanted []*etree.Element) {
	all := section.ChildElements()
	present := slices.DeleteFunc(slices.Clone(all), func(e *etree.Element) bool { return !slices.Contains(wanted, e) })
	if len(present) != len(wanted) || slices.Equal(present, wanted) {
		return
	}
	if first := slices.Index(all, present[0]); !slices.Equal(all[first:first+len(present)], present) {
		c.note("the sets in %s were not reordered, because they are separated by a set that your input does not include",
			section.Tag)
		return
	}
	for i, e := range present {
		section.Child[e.Index()] = wanted[i]
	}
	section.ReindexChildren()
}

// movedOptionSets returns the property, rsc_defaults and op_defaults sets that the user has reordered. Added and
// deleted sets are ignored when positions are compared.
func (c *Config) movedOptionSets() []*etree.Element {
	common := func(section, other *etree.Element) []*etree.Element {
		return slices.DeleteFunc(section.ChildElements(), func(e *etree.Element) bool {
			return document.ChildWith(other, e.Tag, "id", document.ID(e)) == nil
		})
	}
	var moved []*etree.Element
	for _, name := range optionSections {
		old, now := View(c.base).section(name, false), c.section(name, false)
		was := common(old, now)
		for i, e := range common(now, old) {
			if i >= len(was) || document.ID(was[i]) != document.ID(e) {
				moved = append(moved, e)
			}
		}
	}
	return moved
}
