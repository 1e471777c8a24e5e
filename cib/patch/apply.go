// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patch

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// MaxChanges is the maximum number of changes in one patchset.
const MaxChanges = 1_000_000

// Errors that [Apply] returns.
var (
	// ErrFormat means that the patchset is malformed.
	ErrFormat = errors.New("patch: malformed patchset")
	// ErrOld means that the patchset's source version is older than the document.
	ErrOld = errors.New("patch: patchset is older than the document")
	// ErrNew means that the patchset's source version is newer than the document.
	ErrNew = errors.New("patch: patchset is newer than the document")
	// ErrMismatch means that the patchset refers to an element that the document lacks. Deleting a missing
	// element is not an error.
	ErrMismatch = errors.New("patch: patchset does not match the document")
)

// Apply applies a patchset to a tree in place and returns the root. If the patchset
// replaces the root, the result is a new element. After an error the tree may be partly
// modified, so pass a clone if the original is still needed.
func Apply(root, diff *etree.Element) (*etree.Element, error) { return ApplyAround(root, diff, nil) }

// ApplyAround is like [Apply], but for a patchset that was made from a partial view of the
// document, such as a view filtered by ACLs. The argument unseen holds the XML nodes that were
// missing from that view. Those nodes are not counted when a position in the patchset is
// interpreted.
func ApplyAround(root, diff *etree.Element, unseen map[etree.Token]bool) (*etree.Element, error) {
	if diff.Tag != "diff" || document.Get(diff, "format") != "2" {
		return nil, fmt.Errorf("%w: <diff format=\"2\"> expected", ErrFormat)
	}
	if err := checkVersion(root, diff); err != nil {
		return nil, err
	}
	n := 0
	for change := range document.Children(diff, "") {
		switch change.Tag {
		case "version":
			continue
		case "change":
		default:
			return nil, fmt.Errorf("%w: unknown element %s", ErrFormat, change.Tag)
		}
		n++
		if n > MaxChanges {
			return nil, fmt.Errorf("%w: more than %d changes", ErrFormat, MaxChanges)
		}
		next, err := applyChange(root, change, unseen)
		if err != nil {
			return nil, fmt.Errorf("change %d: %w", n, err)
		}
		root = next
	}
	return root, nil
}

// Source returns the version that a patchset applies to. ok is false if the patchset has no source version.
func Source(diff *etree.Element) (admin, epoch, updates uint64, ok bool) {
	return version(diff, "source")
}

// Target returns the version that a patchset produces.
func Target(diff *etree.Element) (admin, epoch, updates uint64, ok bool) {
	return version(diff, "target")
}

func version(diff *etree.Element, tag string) (admin, epoch, updates uint64, ok bool) {
	v := document.At(diff, "version", tag)
	if v == nil {
		return 0, 0, 0, false
	}
	admin, epoch, updates = document.Versions(v)
	return admin, epoch, updates, true
}

func checkVersion(root, diff *etree.Element) error {
	sa, se, su, ok := Source(diff)
	if !ok {
		return nil
	}
	a, e, u := document.Versions(root)
	have, want := []uint64{a, e, u}, []uint64{sa, se, su}
	switch c := slices.Compare(have, want); {
	case c > 0:
		return fmt.Errorf("%w: it applies to version %d.%d.%d, but the document has version %d.%d.%d", ErrOld, sa, se, su, a, e, u)
	case c < 0:
		return fmt.Errorf("%w: it applies to version %d.%d.%d, but the document has version %d.%d.%d", ErrNew, sa, se, su, a, e, u)
	}
	return nil
}

// CheckEpochs checks that the document's configuration has not changed since the patchset was made. It compares the
// document's admin_epoch and epoch with the values that [IgnoreStatusVersion] stored in the patchset, and returns
// [ErrOld] if they differ. It returns nil if the patchset has no stored epochs.
func CheckEpochs(root, diff *etree.Element) error {
	wantAdmin, wantEpoch, _, ok := version(diff, "epochs")
	if admin, epoch, _ := document.Versions(root); ok && (admin != wantAdmin || epoch != wantEpoch) {
		return fmt.Errorf("%w: it applies to version %d.%d, but the document has version %d.%d", ErrOld, wantAdmin, wantEpoch, admin, epoch)
	}
	return nil
}

func applyChange(root, change *etree.Element, unseen map[etree.Token]bool) (*etree.Element, error) {
	op, path := document.Get(change, "operation"), document.Get(change, "path")
	position := -1
	if p, ok := document.Lookup(change, "position"); ok {
		n, err := strconv.Atoi(p)
		if err != nil || n < -1 {
			return nil, fmt.Errorf("%w: position %q", ErrFormat, p)
		}
		position = n
	}
	if op == "create" && path == "" {
		first := document.Child(change, "")
		if first == nil {
			return nil, fmt.Errorf("%w: nothing to create", ErrFormat)
		}
		return document.Clone(first), nil
	}
	if parent, ok := strings.CutSuffix(path, "/comment"); ok && op == "delete" && position >= 0 {
		e := find(root, parent)
		return root, deleteComment(e, path, indexOf(e, position, unseen))
	}
	e := find(root, path)
	if e == nil && op == "delete" {
		return root, nil // as in Pacemaker, deleting a missing element is not an error
	}
	if e == nil {
		return nil, fmt.Errorf("%w: there is no %s", ErrMismatch, path)
	}
	switch op {
	case "create":
		at := indexOf(e, position, unseen)
		if err := checkNeighbors(e, at, document.Child(change, ""), unseen); err != nil {
			return nil, err
		}
		return root, create(e, change, at)
	case "modify":
		return root, modify(e, change)
	case "delete":
		if e == root {
			return nil, fmt.Errorf("%w: the root cannot be deleted", ErrFormat)
		}
		e.Parent().RemoveChildAt(e.Index())
		return root, nil
	case "move":
		if e == root {
			return nil, fmt.Errorf("%w: the root cannot be moved", ErrFormat)
		}
		parent, from := e.Parent(), e.Index()
		parent.RemoveChildAt(from)
		at := indexOf(parent, position, unseen)
		if err := checkMove(parent, from, at, e, unseen); err != nil {
			return nil, err
		}
		return root, insert(parent, at, e)
	}
	return nil, fmt.Errorf("%w: unknown operation %q", ErrFormat, op)
}

func deleteComment(parent *etree.Element, path string, at int) error {
	if parent == nil || at >= len(parent.Child) {
		return fmt.Errorf("%w: there is no %s at %d", ErrMismatch, path, at)
	}
	if _, ok := parent.Child[at].(*etree.Element); ok {
		return fmt.Errorf("%w: %s at %d is an element", ErrMismatch, path, at)
	}
	parent.RemoveChildAt(at)
	return nil
}

func create(parent, change *etree.Element, at int) error {
	if len(change.Child) != 1 {
		return fmt.Errorf("%w: a create operation needs exactly one node, not %d", ErrFormat, len(change.Child))
	}
	t := document.CloneToken(change.Child[0], document.Clone)
	if t == nil {
		return fmt.Errorf("%w: nothing to create", ErrFormat)
	}
	return insert(parent, at, t)
}

// insert inserts a child at a position. It appends the child if the position is negative or out of range.
func insert(parent *etree.Element, at int, t etree.Token) error {
	insertAt(parent, insertionIndex(parent, at), t)
	return nil
}

// insertionIndex returns the index at which [insert] puts a child.
func insertionIndex(parent *etree.Element, at int) int {
	if at < 0 || at > len(parent.Child) {
		return len(parent.Child)
	}
	return at
}

// modify replaces the attributes of e with those in the change's change-result element.
func modify(e, change *etree.Element) error {
	result := document.Child(document.Child(change, "change-result"), "")
	if result == nil {
		return fmt.Errorf("%w: a modify operation has no result", ErrFormat)
	}
	if result.FullTag() != e.FullTag() {
		return fmt.Errorf("%w: %s cannot become %s", ErrFormat, e.FullTag(), result.FullTag())
	}
	e.Attr = slices.Clone(result.Attr)
	return nil
}

// insertAt inserts a child at an index, which may equal the number of children.
func insertAt(w *etree.Element, at int, t etree.Token) {
	if at >= len(w.Child) {
		w.AddChild(t)
		return
	}
	w.InsertChildAt(at, t)
}
