// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"crypto/md5" //nolint:gosec // the patchset format requires MD5; it protects no secret
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/rule"
)

// ErrMismatch is returned if a patchset does not apply to the document.
var ErrMismatch = errors.New("Application of update diff failed") //nolint:staticcheck // Pacemaker's text, which is shown unchanged

// Apply applies a patchset and returns the new document. If the patchset has a digest, the result
// must match it.
func Apply(root, diff *etree.Element) (*etree.Element, error) {
	if f := document.Get(diff, "format"); f != "2" {
		return nil, fmt.Errorf("%w: unknown format %q", ErrMismatch, f)
	}
	if isNativeFormat(diff) {
		diff = document.Clone(diff)
		patch.WithoutVersions(diff)
		result, err := patch.Apply(document.Clone(root), diff)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrMismatch, err)
		}
		return result, nil
	}
	top := wrap(root)
	if err := checkGuards(top, diff); err != nil {
		return nil, err
	}
	var late []placement
	comments := movedComments(top, diff)
	for change := range document.Children(diff, "change") {
		at, err := applyChange(top, change, comments[change])
		if err != nil {
			return nil, err
		}
		if at.parent != nil {
			late = append(late, at)
		}
	}
	slices.SortStableFunc(late, func(a, b placement) int { return a.position - b.position })
	for _, p := range late {
		if p.what.Parent() != nil {
			p.parent.RemoveChildAt(p.what.Index())
		}
		p.parent.InsertChildAt(p.index(), p.what)
	}
	if len(top.Child) != 1 {
		return nil, ErrMismatch
	}
	result := top.ChildElements()[0]
	top.RemoveChildAt(0)
	if want := document.Get(diff, "digest"); want != "" && !slices.ContainsFunc(opdigest.Escapes(), func(escape escaper) bool {
		return strings.EqualFold(want, digest(result, escape))
	}) {
		return nil, ErrMismatch
	}
	return result, nil
}

// isNativeFormat reports whether a patchset is in Quorate's own format (see package cib/patch) and not in
// Pacemaker's format. The crm_diff of older Quorate releases wrote Quorate's format, and users might have saved
// its output. Pacemaker always lists deletions first. If a deletion follows another kind of change, the patchset
// must therefore be in Quorate's format.
func isNativeFormat(diff *etree.Element) bool {
	other := false
	for change := range document.Children(diff, "change") {
		if document.Get(change, "operation") != "delete" {
			other = true
		} else if other {
			return true
		}
	}
	return false
}

// A placement is the final position of a created or moved XML node.
type placement struct {
	parent   *etree.Element
	position int
	what     etree.Token
	change   *etree.Element
}

// movedComments finds the XML comments that a patchset moves. The result maps each "move" change to its comment, or to
// nil if the change does not move a comment. Call movedComments before applying any change, because comments have no ID
// and can be found only by their index.
//
// A "move" change gives only an XML comment's index in the new document. That index is also valid in the old document,
// because a patchset treats an old and a new comment as the same comment only if their indexes are equal. Such a
// comment is listed as moved when the siblings around it have changed their positions.
func movedComments(top, diff *etree.Element) map[*etree.Element]*etree.Comment {
	comments := map[*etree.Element]*etree.Comment{}
	for change := range document.Children(diff, "change") {
		position, err := strconv.Atoi(document.Get(change, "position"))
		if err == nil && document.Get(change, "operation") == "move" {
			comments[change], _ = find(top, document.Get(change, "path"), position).(*etree.Comment)
		}
	}
	return comments
}

// applyChange applies one change of a patchset. Deletions and modifications take effect immediately. For a
// creation or a move, applyChange only returns the new position, and the caller inserts the XML node there later.
// If the change moves an XML comment, the last argument is that comment, as found by [movedComments]. Otherwise
// the last argument is nil.
func applyChange(top, change *etree.Element, comment *etree.Comment) (placement, error) {
	operation := document.Get(change, "operation")
	position, err := strconv.Atoi(document.Get(change, "position"))
	if err != nil || position < 0 {
		position = -1
	}
	commentAt := -1
	if operation == "delete" {
		commentAt = position
	}
	target, err := findTarget(top, change, commentAt)
	if err != nil {
		return placement{}, err
	}
	if comment != nil && comment.Parent() != nil {
		target = comment
	}
	if target == nil {
		if operation == "delete" {
			return placement{}, nil // the element to delete no longer exists
		}
		return placement{}, ErrMismatch
	}
	e, isElement := target.(*etree.Element)
	switch operation {
	case "delete":
		target.Parent().RemoveChildAt(target.Index())
		return placement{}, nil
	case "move":
		parent := target.Parent()
		parent.RemoveChildAt(target.Index())
		parent.AddChild(target) // move the element to the end for now; Apply later puts it in its final position
		return placement{parent, max(position, 0), target, change}, nil
	case "create":
		if what := childTokens(change); isElement && len(what) > 0 {
			return placement{e, max(position, 0), cloneToken(what[0].it), change}, nil
		}
	case "modify":
		if result := document.Child(change, "change-result"); isElement && result != nil && len(result.ChildElements()) > 0 {
			modify(e, result.ChildElements()[0], document.Child(change, "change-list"))
			return placement{}, nil
		}
	}
	return placement{}, ErrMismatch
}

// modify applies a "modify" change to the element e. The argument "result" holds the new attribute values, and the
// argument "list" names the changed attributes. Only the named attributes are updated. If no attributes are named,
// all attributes are replaced.
//
// Pacemaker always replaces all attributes, and thereby reverts any edit that was made after the patchset was
// created.
func modify(e, result, list *etree.Element) {
	isListed := func(name string) bool {
		return document.Child(list, "change-attr") == nil || document.ChildWith(list, "change-attr", "name", name) != nil
	}
	former := e.Attr
	e.Attr = nil
	for _, a := range result.Attr {
		// Copy the unchanged attributes too, in order to give e the attribute order that the patchset specifies.
		// The loop below restores the previous values of the unchanged attributes.
		if isListed(a.FullKey()) || slices.ContainsFunc(former, func(o etree.Attr) bool { return o.FullKey() == a.FullKey() }) {
			document.Set(e, a.FullKey(), a.Value)
		}
	}
	for _, a := range former {
		if !isListed(a.FullKey()) {
			document.Set(e, a.FullKey(), a.Value)
		}
	}
}

// find returns the first XML node that matches a path such as /cib/configuration/nodes/node[@id='1']. XML comments
// have no ID, so a path alone cannot select a particular comment. The argument commentAt therefore gives the index
// of the wanted comment among its siblings. A negative value matches any comment.
func find(top *etree.Element, path string, commentAt int) etree.Token {
	var found etree.Token = top
	for rest := strings.TrimPrefix(path, "/"); ; {
		e, ok := found.(*etree.Element)
		if !ok {
			return nil
		}
		want, after, more := cutStep(rest)
		found = nil
		for i, n := range childTokens(e) {
			_, comment := n.it.(*etree.Comment)
			if matchesStep(n.it, want) && (!comment || more || commentAt < 0 || commentAt == i) {
				found = n.it
				break
			}
		}
		if found == nil || !more {
			return found
		}
		rest = after
	}
}

// cutStep splits a path after its first component. A slash inside an ID does not end the component.
func cutStep(path string) (first, after string, more bool) {
	end := strings.IndexAny(path, "/[")
	if end >= 0 && path[end] == '[' {
		closing := strings.Index(path[end:], "']")
		if closing < 0 {
			return path, "", false
		}
		end += closing + len("']")
	}
	if end < 0 || end >= len(path) {
		return path, "", false
	}
	return path[:end], strings.TrimPrefix(path[end:], "/"), true
}

func matchesStep(t etree.Token, want string) bool {
	has := appendStep("", t)[1:]
	if !strings.Contains(want, "[") {
		has, _, _ = strings.Cut(has, "[")
	}
	return has == want
}

// digestIgnoredAttrs lists the attributes that record who last wrote the CIB. They are excluded
// from the digest.
var digestIgnoredAttrs = []string{"crm-debug-origin", "cib-last-written", "update-origin", "update-client", "update-user"}

// Digest returns a document's digest for use in a patchset. The digest depends on how attribute
// values are escaped, which changed between Pacemaker releases. The document's crm_feature_set
// selects the escaping rules.
func Digest(root *etree.Element) string {
	ways := opdigest.Escapes()
	if version := document.Get(root, "crm_feature_set"); version != "" && rule.CompareVersions(version, "3.19.5") < 0 {
		return digest(root, ways[1])
	}
	return digest(root, ways[2])
}

// An escaper writes an escaped attribute value.
type escaper = func(*strings.Builder, string)

func digest(root *etree.Element, escape escaper) string {
	var b strings.Builder
	write(&b, root, escape)
	sum := md5.Sum([]byte(b.String())) //nolint:gosec // see the import
	return hex.EncodeToString(sum[:])
}

// write serializes an element on one line, omitting the attributes in digestIgnoredAttrs.
func write(b *strings.Builder, e *etree.Element, escape escaper) {
	b.WriteString("<" + e.FullTag())
	for _, a := range e.Attr {
		if !slices.Contains(digestIgnoredAttrs, a.FullKey()) {
			b.WriteString(" " + a.FullKey() + `="`)
			escape(b, a.Value)
			b.WriteByte('"')
		}
	}
	if len(e.Child) == 0 {
		b.WriteString("/>")
		return
	}
	b.WriteByte('>')
	for _, n := range childTokens(e) {
		if c, ok := n.it.(*etree.Comment); ok {
			b.WriteString("<!--" + c.Data + "-->")
		} else {
			write(b, n.it.(*etree.Element), escape) //nolint:forcetypeassert // childTokens returns only elements and comments
		}
	}
	b.WriteString("</" + e.FullTag() + ">")
}

// Native converts a patchset from Pacemaker's format to the format of package cib/patch, which the
// cluster requires. It returns nil if the patchset would not change the document.
func Native(root, diff *etree.Element) (*etree.Element, error) {
	result, err := Apply(root, diff)
	if err != nil {
		return nil, err
	}
	own := patch.Make(root, result)
	if own != nil && document.Child(diff, "version") == nil {
		patch.WithoutVersions(own)
	}
	return own, nil
}
