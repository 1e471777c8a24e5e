// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"slices"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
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

// applyStated writes the values that the user has set explicitly into the result of a merge. If the merged document has
// a different value, applyStated overwrites that value and reports a conflict.
//
// A merge normally skips a value that is the same as before the edit. To make every explicitly set value look changed,
// applyStated takes these steps:
//  1. It copies the edited configuration, and replaces each explicitly set value in the copy with a dummy value.
//  2. It computes the patch that turns the copy into the edited configuration.
//  3. It applies that patch to the merged document.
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

// copyOrder reorders the children of dst to match their order in src. It moves only the children with the given tag.
// Children that are not in src stay in place. It reports whether any child moved.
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
