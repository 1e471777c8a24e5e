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
// The edited configuration alone does not show everything that the user wants. The original configuration might be
// outdated, for example if it was read without quorum. Suppose that the user sets a value that the outdated
// original already has. Comparing the edited copy with the original then finds no change, but the value must still
// be written to the cluster.

// The state method passes an object to the add callback, and then marks the object's elements as explicitly set by
// the user. It does not mark member resources. If the object is merged into an existing node or set of options,
// only the nvpairs named in the new definition are marked.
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

// applyStated writes the values that the user set explicitly into a merged document. It reports a conflict for
// each value that differed in the merged document. To do this, it creates a copy of the configuration in which
// these values are replaced by a dummy value. It then merges the difference between that copy and the real
// configuration.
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
