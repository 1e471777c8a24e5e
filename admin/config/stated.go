// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/agentstate"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
)

// A Config remembers which elements the user has set explicitly. These are called "stated" elements.
//
// This record is needed because comparing the edited configuration with the original does not reveal every edit.
// Suppose that the original is outdated, for example because it was read without quorum. The user then sets a
// value that the outdated original already has, but that the cluster does not have. The comparison finds no
// change, yet the value must be written to the cluster.

// The state method adds an object to the configuration by calling the function add. It then records that the user has
// set the object's elements explicitly. Member resources are left out of this record. The function add might merge the
// object into an existing node or set of options. In that case, an nvpair is recorded only if the new definition
// contains its name.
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

// ForgetStated makes c forget which values the user has set explicitly. After this call, a rebase ignores earlier
// edits that left a value unchanged. Call ForgetStated after the cluster has acknowledged those edits.
func (c *Config) ForgetStated() { clear(c.stated) }

// statedConflicts lists the objects and settings that the user has set to their old values, and that a newer CIB has
// changed. A merge would skip them, so the commit would succeed although the user's values are not in effect.
func (c *Config) statedConflicts(now *etree.Element) (conflicts merge.Conflicts) {
	state, base, theirs := agentstate.Of(now, c.root), View(c.base), View(now)
	was, present := document.NewIndex(base.configuration()), document.NewIndex(theirs.configuration())
	isStated := func(e *etree.Element) bool { return !isReference(e) && c.stated[document.ID(e)] }
	compare := func(o grammar.Object, own, old, current *etree.Element) {
		if document.Equal(own, old) && !document.Equal(own, current) && slices.ContainsFunc(slices.Collect(document.All(own, "")), isStated) {
			conflicts = append(conflicts, merge.Describe(identity(o)[1], old, current))
		}
	}
	for _, o := range c.Objects() {
		if !isOptions(o) && o.Kind.Name != "node" {
			compare(o, withMemberPlaceholders(o.Element), base.ownPart(o), theirs.ownPart(o))
			continue
		}
		for nv := range document.All(o.Element, "nvpair") {
			if !state.Selects(nv) {
				compare(o, nv, was[document.ID(nv)], present[document.ID(nv)])
			}
		}
	}
	return conflicts
}

// ownPart returns c's version of an object without its member resources, or nil if there is none.
func (c *Config) ownPart(o grammar.Object) *etree.Element {
	if found, ok := c.findCounterpart(o); ok {
		return withMemberPlaceholders(found.Element)
	}
	return nil
}
