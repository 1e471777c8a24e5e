// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cli/crm/grammar"
)

// A Config remembers which elements the user has set explicitly. These are called "stated" elements.
//
// This record is needed because comparing the edited configuration with the original does not reveal every edit.
// Suppose that the original is outdated, for example because it was read without quorum. The user then sets a
// value that the outdated original already has, but that the cluster does not have. The comparison finds no
// change, yet the value must be written to the cluster.

// The state method adds an object by calling the given function. It then marks the object's elements as explicitly
// set by the user, except for member resources. If the object is merged into an existing node or set of options,
// an nvpair is marked only if its name appears in the new definition.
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

// applyStated writes the user's explicitly set values into the result of a merge. If the merged document had a
// different value, applyStated overwrites that value and reports a conflict.
//
// A merge applies only values that have changed, so applyStated makes every explicitly set value look changed. It
// creates a copy of the edited configuration and replaces these values with a dummy value. It then computes the
// difference from that copy to the edited configuration, and applies the difference to the merged document.
func (c *Config) applyStated(merged *etree.Element) (*etree.Element, []merge.Conflict) {
	const unknown = "\x00" // XML does not allow this character.
	blank := document.Clone(c.root)
	for id, e := range document.NewIndex(document.Child(blank, "configuration")) {
		for i, a := range e.Attr {
			// Do not replace the XML attributes that a merge uses to identify an element.
			identifies := a.Key == "id" || a.Key == "name" || e.Tag == "fencing-level" && a.Key != "devices"
			if c.stated[id] && !identifies {
				e.Attr[i].Value = unknown
			}
		}
	}
	merged, conflicts := merge.Diff(blank, c.root).Apply(merged)
	present := document.NewIndex(document.Child(merged, "configuration"))
	for own := range document.All(c.configuration(), "") {
		id := document.ID(own)
		switch {
		case !c.stated[id] || present[id] == nil:
		case own.Tag == "group" && copyOrder(present[id], own, "primitive"):
			conflicts = append(conflicts, merge.Conflict{Object: id})
		case own.Tag == "resource_set" && copyOrder(present[id], own, "resource_ref"):
			conflicts = append(conflicts, merge.Conflict{Object: document.ID(own.Parent())})
		}
	}
	return merged, conflicts
}

// copyOrder reorders the children of dst that have the given tag to match their order in src. Children that are
// not in src stay in place. It reports whether any child moved.
func copyOrder(dst, src *etree.Element, tag string) (moved bool) {
	var shared []*etree.Element
	var places []int
	for member := range document.Children(src, tag) {
		if e := document.ChildWith(dst, tag, "id", document.ID(member)); e != nil && !slices.Contains(shared, e) {
			shared, places = append(shared, e), append(places, e.Index())
		}
	}
	moved = !slices.IsSorted(places)
	slices.Sort(places)
	for i, e := range shared {
		dst.Child[places[i]] = e
	}
	dst.ReindexChildren()
	return moved
}
