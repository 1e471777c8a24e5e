// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

// Undo reverts a configuration change with [merge.Change.Undo], and fails if there is any conflict. Its arguments are
// the current document and the documents from before and after the change. It returns a copy of the current document
// without the change, and does not modify its arguments. Parts of the change that are already reverted are skipped.
func Undo(now, before, after *etree.Element) (*etree.Element, error) {
	for _, root := range []*etree.Element{now, before, after} {
		if document.Child(root, "configuration") == nil {
			return nil, fmt.Errorf("%w: one of the CIB versions has no configuration section", ErrConflict)
		}
	}
	// Leave out the records of unconfirmed commits. A restored record would be overdue and trigger a rollback.
	next, err := merge.Diff(trial.Without(after), trial.Without(before)).Undo(now)
	if err != nil {
		return nil, fmt.Errorf("%w: %w; undo the later change first, or edit the configuration by hand", ErrConflict, err)
	}
	if err := revertSchema(next, before, after); err != nil {
		return nil, err
	}
	return next, nil
}

// revertSchema reverts a change of validate-with, which is outside the configuration section that the merge covers.
func revertSchema(next, before, after *etree.Element) error {
	const name = "validate-with"
	was, is, present := document.Get(before, name), document.Get(after, name), document.Get(next, name)
	switch {
	case was == is || present == was:
	case present != is:
		return fmt.Errorf("%w: the schema is %q now, not %q", ErrConflict, present, is)
	case was == "":
		document.Unset(next, name)
	default:
		document.Set(next, name, was)
	}
	return nil
}

// UndoPatchset returns the patchset that undoes the change that produced a version, or nil if there is nothing to
// undo. The patchset is valid only for the current version of the CIB. It does not specify the resulting version,
// which the cluster assigns.
func UndoPatchset(now *etree.Element, changes Changes, version cib.Version) (*etree.Element, error) {
	before, after, err := Around(now, changes, version)
	if err != nil {
		return nil, err
	}
	next, err := Undo(now, before, after)
	if err != nil {
		return nil, err
	}
	diff := patch.Make(now, next)
	if v := document.Child(diff, "version"); v != nil {
		v.RemoveChild(document.Child(v, "target"))
	}
	return diff, nil
}

// describeElement returns a short description of an element, such as "primitive web".
func describeElement(e *etree.Element) string {
	if id := document.ID(e); id != "" {
		return e.Tag + " " + id
	}
	return e.Tag
}
