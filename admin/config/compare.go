// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"errors"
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

// Rebase applies the changes in c to a newer document. If one of the changed objects is no longer as the user saw it,
// Rebase returns c itself and [merge.Conflicts]. A value that the user set explicitly counts as a change even if it equals
// the old value.
func (c *Config) Rebase(now *etree.Element) (*Config, error) {
	next := New(now, c.provider)
	maps.Copy(next.stated, c.stated)
	next.lines = c.lines
	var conflicts merge.Conflicts
	if theirs := next.configuration(); document.Equal(View(c.base).configuration(), theirs) {
		substitute(theirs, document.Clone(c.configuration()))
	} else {
		var err error
		if next.root, err = merge.Diff(c.base, c.root).Apply(now); err != nil {
			return c, err
		}
		conflicts = c.statedConflicts(now)
	}
	if conflicts = append(conflicts, c.unseenConflicts()...); len(conflicts) > 0 {
		return c, conflicts
	}
	return next, nil
}

// CatchUp rebases c onto a newer CIB, so that later edits apply to the current values. If the rebase has
// conflicts, CatchUp returns c unchanged.
//
// The newer CIB can contain changes by other clients, and CatchUp does not show these changes to the user. The
// returned Config therefore remembers which version the user has seen (see [Config.Seen]). If the user later
// edits an object with an unseen change, the next [Config.Rebase] reports a conflict.
func (c *Config) CatchUp(now *etree.Element) *Config {
	next, err := c.Rebase(now)
	if err != nil {
		return c
	}
	next.seen, next.shown = c.Seen(), c.shown
	return next
}

// MarkShown records that the user has seen the current version of some objects.
func (c *Config) MarkShown(list []grammar.Object) {
	if c.seen == nil {
		return
	}
	if c.shown == nil {
		c.shown = map[string]*etree.Element{}
	}
	base := View(c.base)
	for _, o := range list {
		if old, ok := base.findCounterpart(o); ok {
			c.shown[identity(o)[1]] = old.Element
		}
	}
}

// unseenConflicts lists the edited objects that [Config.CatchUp] has updated without telling the user.
func (c *Config) unseenConflicts() merge.Conflicts {
	if c.seen == nil {
		return nil
	}
	_, err := merge.Diff(c.base, c.root).Apply(c.seen)
	conflicts, _ := errors.AsType[merge.Conflicts](err)
	base := View(c.base)
	conflicts = slices.DeleteFunc(conflicts, func(conflict merge.Conflict) bool {
		old, _ := base.Find(conflict.Object)
		// The user could name an object that somebody has just added only after learning about it.
		return conflict.IsDeletion() || old.Element != nil && document.Equal(c.shown[conflict.Object], old.Element)
	})
	for i := range conflicts {
		conflicts[i].Difference = "changed while this session was open" // the merge has described it backward
	}
	return conflicts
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
