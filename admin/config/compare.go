// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/internal/quote"
)

// View returns a read-only Config for a document, without copying it.
func View(root *etree.Element) *Config {
	if document.Child(root, "configuration") == nil {
		return New(root, nil)
	}
	return &Config{base: root, root: root}
}

// Between returns a Config that represents the difference between two documents. The first document is the
// original, and the second is the edited version. The caller may read or rebase the Config, but must not edit it.
func Between(base, root *etree.Element) *Config { return &Config{base: base, root: root} }

// Rebase applies the changes in c to a newer document. It returns the merged configuration and a list of
// conflicts. If a change in c conflicts with the newer document, the change in c wins. A value that the user set
// explicitly counts as a change even if it equals the old value.
func (c *Config) Rebase(now *etree.Element) (*Config, []merge.Conflict) {
	next := New(now, c.provider)
	maps.Copy(next.stated, c.stated)
	next.lines = c.lines
	if theirs := next.configuration(); document.Equal(View(c.base).configuration(), theirs) {
		next.root.InsertChildAt(theirs.Index(), document.Clone(c.configuration()))
		next.root.RemoveChild(theirs)
		return next, c.addUnseenConflicts(nil)
	}
	own := c.withNodeIDsOf(now)
	root, conflicts := merge.Diff(own.base, own.root).Apply(now)
	root, overwritten := own.applyStated(root)
	next.root = root
	for _, conflict := range slices.Concat(overwritten, own.resolveRedirectedConstraints(next), own.restoreOverriddenValues(next)) {
		if !slices.Contains(conflicts, conflict) {
			conflicts = append(conflicts, conflict)
		}
	}
	return next, c.addUnseenConflicts(conflicts)
}

// RenamedTwice returns the original IDs of the resources that have conflicting renames. A rename conflicts if c
// gives the resource one new ID and the newer CIB gives it a different one.
func (c *Config) RenamedTwice(now *etree.Element) []string {
	return merge.Diff(c.base, c.root).RenamedTwice(now)
}

// CatchUp rebases c onto a newer CIB, so that later edits apply to the current values. If the rebase has
// conflicts, CatchUp returns c unchanged.
//
// The newer CIB can contain changes by other clients, and CatchUp does not show these changes to the user. The
// returned Config therefore remembers which version the user has seen (see [Config.Seen]). If the user later
// overwrites an unseen change, the next [Config.Rebase] reports a conflict.
func (c *Config) CatchUp(now *etree.Element) *Config {
	next, conflicts := c.Rebase(now)
	if len(conflicts) > 0 {
		return c
	}
	next.seen = c.Seen()
	return next
}

// addUnseenConflicts checks whether the user's edits overwrite changes that the user has not seen. It appends one
// conflict to the list for each such edit. Such changes come from other clients, and [Config.CatchUp] merges them into
// c without telling the user.
func (c *Config) addUnseenConflicts(list []merge.Conflict) []merge.Conflict {
	if c.seen == nil {
		return list
	}
	_, conflicts := merge.Diff(c.base, c.root).Apply(c.seen)
	for _, conflict := range conflicts {
		if _, exists := c.Find(conflict.Object); conflict.Gone && (exists || c.section(conflict.Object, false).Parent() != nil) {
			continue // editing something that another client has just added is not a conflict
		}
		conflict.Gone = false
		if !slices.Contains(list, conflict) {
			list = append(list, conflict)
		}
	}
	return list
}

// ChangedIDs lists the IDs of the objects that were added, changed or deleted.
func (c *Config) ChangedIDs() []string {
	var ids []string
	for _, o := range c.changedObjects() {
		ids = append(ids, o.ID)
	}
	return ids
}

func (c *Config) changedObjects() []grammar.Object {
	before, moved := View(c.base), c.movedOptionSets()
	var out []grammar.Object
	for _, o := range c.Objects() {
		if old, ok := before.findCounterpart(o); !ok || slices.Contains(moved, o.Element) ||
			!document.Equal(withMemberPlaceholders(old.Element), withMemberPlaceholders(o.Element)) {
			out = append(out, o)
		}
	}
	for _, o := range before.Objects() {
		if _, ok := c.findCounterpart(o); !ok {
			out = append(out, o)
		}
	}
	return out
}

// Line formats an object on one line. It returns "" if the object does not exist.
func (c *Config) Line(id string, hide func(string) bool) string {
	o, ok := c.Find(id)
	if !ok {
		return ""
	}
	return grammar.Text(c.Context(), o, grammar.Style{Hide: hide, OneLine: true})
}

// ConflictLine takes a merge conflict, and formats c's version of the conflicting object on one line. It returns "" if
// the object has been deleted in c.
func (c *Config) ConflictLine(conflict merge.Conflict, hide func(string) bool) string {
	if line := c.Line(conflict.Object, hide); line != "" || conflict.Gone {
		return line
	}
	// The object in the conflict does not exist in c. The conflict might be about an option, and c might store that
	// option in a different set than the newer CIB does. Search all of c's sets for the option's name.
	for _, o := range c.Objects() {
		if isOptions(o) && document.ChildWith(o.Element, "nvpair", "name", conflict.Name) != nil {
			return c.Line(o.ID, hide)
		}
	}
	return ""
}

// Diff returns the old form of each changed object, prefixed with "-", and its new form, prefixed
// with "+". The new form ends with the names of the hidden values that have changed.
func (c *Config) Diff(hide func(string) bool) []string {
	before := View(c.base)
	var out []string
	style := grammar.Style{Hide: hide, OneLine: true}
	for _, o := range c.changedObjects() {
		old, existed := before.findCounterpart(o)
		if existed {
			out = append(out, "- "+grammar.Text(before.Context(), old, style))
		}
		if now, ok := c.findCounterpart(o); ok {
			line := "+ " + grammar.Text(c.Context(), now, style)
			if names := changedSecrets(old.Element, now.Element, hide); existed && len(names) > 0 {
				line += " (new value for " + quote.Line(strings.Join(names, ", ")) + ")"
			}
			out = append(out, line)
		}
	}
	return out
}

// Concerned returns the top-level resources that are affected when the listed objects change. For
// example, changing a group member affects the group, and changing a constraint affects the
// resources that the constraint names.
func (c *Config) Concerned(ids []string) []string {
	var out []string
	for _, id := range ids {
		o, ok := c.Find(id)
		if !ok {
			continue
		}
		for _, id := range append(grammar.Mentions(o), id) {
			if r, ok := c.Find(id); ok && grammar.IsResource(r.Element) {
				out = append(out, document.ID(outermost(r.Element)))
			}
		}
	}
	return out
}

func outermost(e *etree.Element) *etree.Element {
	for grammar.IsResource(e.Parent()) {
		e = e.Parent()
	}
	return e
}
