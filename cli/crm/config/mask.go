// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// Unmask replaces each [grammar.Mask] in a list of definitions with the value that the same setting has in c. It fails
// if there is no such setting, or if it is unclear which one is meant.
func (c *Config) Unmask(list []grammar.Object) error {
	var wrong []error
	for _, outer := range list {
		for _, o := range append(resourcesIn(outer.Element), outer) {
			wrong = append(wrong, c.unmask(o))
		}
	}
	return errors.Join(wrong...)
}

func (c *Config) unmask(o grammar.Object) error {
	typed := ownPairs(o.Element)
	ambiguous := map[*etree.Element]*etree.Element{}
	for _, nv := range typed {
		if document.Get(nv, "value") != grammar.Mask {
			continue
		}
		old, ok := c.findCounterpart(o)
		if !ok {
			return maskError(o, nv)
		}
		peers, current := sameSettings(typed, nv, o.Element), sameSettings(ownPairs(old.Element), nv, o.Element)
		if len(peers) != len(current) {
			return maskError(o, nv)
		}
		source := current[slices.Index(peers, nv)]
		document.Set(nv, "value", document.Get(source, "value"))
		if len(current) > 1 {
			ambiguous[nv] = source
		}
	}
	// Settings that differ only in their position may have been swapped, unless their sets are unchanged.
	for _, nv := range typed {
		if source := ambiguous[nv]; source != nil && !equalIgnoringIDs(source.Parent(), nv.Parent()) {
			return maskError(o, nv)
		}
	}
	return nil
}

func maskError(o grammar.Object, nv *etree.Element) error {
	return fmt.Errorf("%s: %s=%s means \"keep the current value\", but no single current value matches; "+
		"enter the real value ('show' hides secrets, and 'save' does not)", identity(o)[1], document.Get(nv, "name"), grammar.Mask)
}

// ownPairs returns an object's nvpairs that have a value, without those of its members.
func ownPairs(e *etree.Element) []*etree.Element {
	var out []*etree.Element
	for child := range document.Children(e, "") {
		if _, valued := document.Lookup(child, "value"); valued && child.Tag == "nvpair" {
			out = append(out, child)
		} else if !grammar.IsResource(child) {
			out = append(out, ownPairs(child)...)
		}
	}
	return out
}

// sameSettings returns the nvpairs of a list that have the same name and scope as nv, which belongs to object. The
// scope is the kind of set, its rule and score, and its operation or recipient. IDs are not compared, because text
// usually lacks them.
func sameSettings(list []*etree.Element, nv, object *etree.Element) []*etree.Element {
	return slices.DeleteFunc(slices.Clone(list), func(have *etree.Element) bool {
		for e := nv; e != object; e, have = e.Parent(), have.Parent() {
			if have == nil || scopeOf(have) != scopeOf(e) ||
				have != e && !equalIgnoringIDs(document.Child(have, "rule"), document.Child(e, "rule")) {
				return true
			}
		}
		return have == nil || have.Tag != object.Tag
	})
}

// scopeOf returns what distinguishes an element from its siblings, apart from its ID and rule.
func scopeOf(e *etree.Element) [5]string {
	if e.Tag == "recipient" {
		return [5]string{e.Tag, document.Get(e, "value")}
	}
	return [5]string{e.Tag, document.Get(e, "name"), document.Get(e, "score"), document.Get(e, "interval"), document.Get(e, "role")}
}
