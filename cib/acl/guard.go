// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package acl

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// ErrDenied means that the ACLs do not allow a change.
var ErrDenied = errors.New("acl: denied")

// A Guard enforces a user's rules on one write.
type Guard struct {
	rules  Rules
	before *etree.Element
	rights map[*etree.Element]Right // the user's right to each element of the document before the write
	hidden []string                 // the values that the placeholders replace
}

// placeholder is the prefix of the text that replaces a hidden value. It is not valid in XML, so no
// document or request can contain it.
const placeholder = "\x00"

// publicRootAttrs lists the root element's attributes that CIB operations need to read. These attributes are never
// hidden from a user, because every reply includes the CIB version anyway.
var publicRootAttrs = []string{"admin_epoch", "epoch", "num_updates", "validate-with", "crm_feature_set"}

// Guard returns a guard for one write to root. It does not modify root.
func (r Rules) Guard(root *etree.Element) *Guard {
	g := &Guard{rules: r, before: document.Clone(root), rights: map[*etree.Element]Right{}}
	g.mask(g.before, root, r.On(root), None)
	return g
}

// Document returns the document to apply the write to, in which unreadable values are replaced by
// placeholders. The caller must not modify it.
func (g *Guard) Document() *etree.Element { return g.before }

// Hides reports whether any part of the document is hidden from the user.
func (g *Guard) Hides() bool { return len(g.hidden) > 0 }

// Hidden returns the path of each element that the user may not read in the given document.
func (g *Guard) Hidden(root *etree.Element) map[string]bool {
	paths := map[string]bool{}
	now := g.rules.On(root)
	for e := range document.All(root, "") {
		if now.To(e) == None {
			paths[document.Path(e)] = true
		}
	}
	return paths
}

// Unseen returns the XML nodes that are hidden from the user. The argument must be an unmodified copy of
// [Guard.Document], and the result refers to the nodes of that copy.
func (g *Guard) Unseen(root *etree.Element) map[etree.Token]bool {
	unseen := map[etree.Token]bool{}
	var visit func(e, original *etree.Element) (isSeen bool)
	visit = func(e, original *etree.Element) bool {
		isReadable := g.rights[original] != None
		isSeen := isReadable
		for i, t := range e.Child {
			child, isElement := t.(*etree.Element)
			//nolint:forcetypeassert // The copy has the same structure as the original.
			if isElement && visit(child, original.Child[i].(*etree.Element)) || !isElement && isReadable {
				isSeen = true
			} else {
				unseen[t] = true
			}
		}
		return isSeen
	}
	visit(root, g.before)
	return unseen
}

// mask hides the values that the user may not read by replacing them with placeholders. It modifies
// c, a copy of the element e.
func (g *Guard) mask(c, e *etree.Element, a Access, above Right) {
	right := above.forChild(a.marks[e])
	g.rights[c] = right
	for i := range c.Attr {
		at := &c.Attr[i]
		unread := right == None && at.FullKey() != "id" && (e != a.root || !slices.Contains(publicRootAttrs, at.FullKey()))
		if unread || a.isSecretDigest(e, at) {
			at.Value = g.hide(at.Value)
		}
	}
	for i, t := range c.Child {
		switch t := t.(type) {
		case *etree.Element:
			g.mask(t, e.Child[i].(*etree.Element), a, right) //nolint:forcetypeassert // c has the same structure as e
		case *etree.CharData:
			if right == None {
				t.Data = g.hide(t.Data)
			}
		case *etree.Comment:
			if right == None {
				t.Data = g.hide(t.Data)
			}
		}
	}
}

func (g *Guard) hide(text string) string {
	g.hidden = append(g.hidden, text)
	return placeholder + strconv.Itoa(len(g.hidden)-1)
}

// reveal returns the original value if text is a placeholder, and otherwise text itself.
func (g *Guard) reveal(text string) string {
	if rest, ok := strings.CutPrefix(text, placeholder); ok {
		if n, err := strconv.Atoi(rest); err == nil && n >= 0 && n < len(g.hidden) {
			return g.hidden[n]
		}
	}
	return text
}

// Check returns nil if the user may make all the changes of a write. The argument is the document that
// the write produced. As a side effect, the placeholders in that document are replaced with the
// original values.
func (g *Guard) Check(after *etree.Element) error {
	var d difference
	if after.FullTag() != g.before.FullTag() {
		return deniedError("replace", g.before)
	}
	d.compare(g, g.before, after)
	if d.err != nil {
		return d.err
	}
	for e := range document.All(after, "") {
		for i := range e.Attr {
			e.Attr[i].Value = g.reveal(e.Attr[i].Value)
		}
		for _, t := range e.Child {
			switch t := t.(type) {
			case *etree.CharData:
				t.Data = g.reveal(t.Data)
			case *etree.Comment:
				t.Data = g.reveal(t.Data)
			}
		}
	}
	if len(d.changed)+len(d.created) == 0 {
		return nil
	}
	now := g.rules.On(after)
	for _, e := range d.changed {
		if now.To(e) != Write {
			return deniedError("change", e)
		}
	}
	for _, e := range d.created {
		if err := now.checkCreate(e); err != nil {
			return err
		}
	}
	return nil
}

func deniedError(what string, e *etree.Element) error {
	return fmt.Errorf("%w: to %s %s", ErrDenied, what, document.Path(e))
}

// checkCreate checks that the user may create an element and its descendants.
func (a Access) checkCreate(e *etree.Element) error {
	written, err := a.checkSubtree(e)
	if err == nil && !written {
		err = deniedError("create", e)
	}
	return err
}

// checkSubtree checks the user's permissions for a newly created subtree. It also
// reports whether the user may write any element of the subtree.
func (a Access) checkSubtree(e *etree.Element) (written bool, err error) {
	written = a.To(e) == Write
	if !written && !isBareContainer(e) {
		return false, deniedError("create", e)
	}
	for c := range document.Children(e, "") {
		w, err := a.checkSubtree(c)
		if err != nil {
			return false, err
		}
		written = written || w
	}
	return written, nil
}

// isBareContainer reports whether an element is only a container: it is outside the acls
// section, has no attribute other than id, and has only elements as children.
func isBareContainer(e *etree.Element) bool {
	for i := range e.Attr {
		if e.Attr[i].FullKey() != "id" {
			return false
		}
	}
	for _, t := range e.Child {
		if _, ok := t.(*etree.Element); !ok {
			return false
		}
	}
	for p := e.Parent(); p != nil; p = p.Parent() {
		if p.Tag == "acls" {
			return false
		}
	}
	return true
}
