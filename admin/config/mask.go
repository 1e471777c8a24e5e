// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
	"fmt"
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
)

// Unmask restores hidden secrets in the listed objects. It replaces each "******" ([grammar.Mask]) with the current
// value of the same setting in c. It fails if c has no such setting, or if the match is ambiguous. The methods that add
// objects call Unmask themselves.
func (c *Config) Unmask(list []grammar.Object) error {
	var wrong []error
	for _, outer := range list {
		for _, o := range append(resourcesIn(outer.Element), outer) {
			wrong = append(wrong, c.atLine(o, c.unmask(o)))
		}
	}
	for _, o := range list {
		for e := range document.All(o.Element, "") {
			document.Unset(e, grammar.Literal)
		}
	}
	return errors.Join(wrong...)
}

func (c *Config) unmask(o grammar.Object) error {
	typed := ownPairs(o.Element)
	ambiguous := map[*etree.Element]*etree.Element{}
	for _, nv := range typed {
		if _, literal := document.Lookup(nv, grammar.Literal); literal || document.Get(nv, "value") != grammar.Mask {
			continue
		}
		old, ok := c.findCounterpart(o)
		if !ok {
			return maskError(o, nv)
		}
		if source := samePair(old.Element, nv); source != nil {
			document.Set(nv, "value", document.Get(source, "value"))
			continue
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
	// If a masked value matched several existing settings, the loop above chose one setting by position. That choice is
	// wrong if the user has reordered the attribute sets, and the sets would then get each other's secrets. Therefore
	// accept the choice only if two sets are identical: the set that holds the masked value, and the set that holds the
	// chosen setting.
	for _, nv := range typed {
		if source := ambiguous[nv]; source != nil && !equalIgnoringIDs(source.Parent(), nv.Parent()) {
			return maskError(o, nv)
		}
	}
	return nil
}

// samePair returns the nvpair of an object that has the ID and the name of nv, or nil if there is none.
func samePair(object, nv *etree.Element) *etree.Element {
	for _, have := range ownPairs(object) {
		if id := document.ID(nv); id != "" && document.ID(have) == id && document.Get(have, "name") == document.Get(nv, "name") {
			return have
		}
	}
	return nil
}

// changedSecrets returns the names of the hidden settings whose values differ between two versions of an object.
func changedSecrets(old, now *etree.Element, hide func(string) bool) []string {
	var names []string
	for _, nv := range ownPairs(now) {
		name := document.Get(nv, "name")
		if hide == nil || !hide(name) {
			continue
		}
		if was := samePair(old, nv); was != nil && document.Get(was, "value") != document.Get(nv, "value") {
			names = append(names, name)
		}
	}
	return names
}

func maskError(o grammar.Object, nv *etree.Element) error {
	return fmt.Errorf("%s: %s=%s means \"keep the current value\", but the current value is missing or ambiguous; "+
		"enter the real value (the output of 'save' includes the secrets that 'show' hides)",
		identity(o)[1], document.Get(nv, "name"), grammar.Mask)
}

// ownPairs returns the nvpairs of an object that have a value attribute. It skips the nvpairs of the object's
// member resources.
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

// sameSettings filters a list of nvpairs, and keeps those that represent the same setting as the nvpair nv. The
// last argument is the XML element of the object that contains nv.
//
// Two nvpairs match if they have the same name and their sets have the same tag, rule and score. Any enclosing
// operation or alert recipient must match too. IDs are ignored, because crm text usually omits them.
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

// scopeOf returns a key for matching elements without using their IDs. The key consists of the tag and identifying
// attributes such as name and interval. Rules must be compared separately.
func scopeOf(e *etree.Element) [5]string {
	if e.Tag == "recipient" {
		return [5]string{e.Tag, document.Get(e, "value")}
	}
	return [5]string{e.Tag, document.Get(e, "name"), document.Get(e, "score"), document.Get(e, "interval"), document.Get(e, "role")}
}
