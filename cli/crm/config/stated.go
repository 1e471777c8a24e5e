// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// An edit may give a value that the copy already has, while the cluster has another one. The copy may have been read
// without quorum, for example. A comparison with the base cannot find such an edit, so a Config also remembers
// which elements the user has stated.

// The state method calls add, and then records the elements that the definition o has stated. These exclude the
// object's members, and any pairs that an option set or a node has only kept.
func (c *Config) state(o grammar.Object, add func(grammar.Object) error) error {
	names := map[string]bool{}
	for nv := range document.All(o.Element, "nvpair") {
		names[document.Get(nv, "name")] = true
	}
	if err := add(o); err != nil {
		return err
	}
	if now, ok := c.findCounterpart(o); ok {
		for e := range document.All(withMemberPlaceholders(now.Element), "") {
			if !isReference(e) && (e.Tag != "nvpair" || names[document.Get(e, "name")]) {
				c.stated[document.ID(e)] = true
			}
		}
	}
	return nil
}

// stateAttr sets an attribute, and records that its element was stated.
func (c *Config) stateAttr(e *etree.Element, name, value string) {
	document.Set(e, name, value)
	c.stated[document.ID(e)] = true
}

// ForgetStated makes later rebases ignore the edits so far that changed nothing. Call it when the cluster has
// acknowledged them.
func (c *Config) ForgetStated() { clear(c.stated) }

// baseWithoutStated returns a copy of the base in which the stated values are unknown. Each of those values
// then counts as changed in a merge.
func (c *Config) baseWithoutStated() *etree.Element {
	const unknown = "\x00" // XML does not allow this character
	base, own := document.Clone(c.base), document.NewIndex(c.configuration())
	for id, e := range document.NewIndex(document.Child(base, "configuration")) {
		if !c.stated[id] || own[id] == nil || document.Path(own[id]) != document.Path(e) {
			continue
		}
		for i, a := range e.Attr {
			identifies := a.Key == "id" || a.Key == "name" // a merge matches elements by these attributes
			if v, ok := document.Lookup(own[id], a.FullKey()); ok && v == a.Value && !identifies {
				e.Attr[i].Value = unknown
			}
		}
	}
	return base
}
