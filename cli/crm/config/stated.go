// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// A Config remembers which elements the user has set explicitly. These are called "stated" elements.
//
// Comparing the edited copy with the original is not enough, because the original may be outdated, for example if it
// was read without quorum. If the user sets a value that the outdated copy already has, the comparison finds no
// change, although the cluster still needs the value.

// The state method passes an object to the add callback, and then marks the object's elements as explicitly set by
// the user. It does not mark member resources. If the object is merged into an existing option set or node, only the
// nvpairs named in the new definition are marked.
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

// stateAttr sets an XML attribute, and marks its element as explicitly set by the user.
func (c *Config) stateAttr(e *etree.Element, name, value string) {
	document.Set(e, name, value)
	c.stated[document.ID(e)] = true
}

// ForgetStated clears the record of the values that the user has set explicitly. Edits that changed nothing then no
// longer count as changes in a rebase. Call it once the cluster has acknowledged these edits.
func (c *Config) ForgetStated() { clear(c.stated) }

// baseWithoutStated returns a copy of the original CIB for use as a merge base. Wherever the user has set an
// attribute to the value that it already had, the copy holds a dummy value. The merge therefore treats these edits as
// changes too.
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
