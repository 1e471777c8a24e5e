// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package operation

import (
	"fmt"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
)

// msgDenied is Pacemaker's message for a request that the ACLs deny.
const msgDenied = "Permission denied"

// View returns the part of a document that a user may read. It returns root itself if no ACLs apply to the
// user, a filtered copy if they do, and an error if the user may read nothing.
func View(root *etree.Element, u acl.User) (*etree.Element, error) {
	rules, bound := acl.Of(root, u)
	if !bound {
		return root, nil
	}
	if seen := rules.On(root).View(); seen != nil {
		return seen, nil
	}
	return nil, &cib.Error{Code: cib.CodeNoPriv, Op: cib.OpQuery, Msg: msgDenied}
}

// runWithACLs runs the operation on the document and checks that the ACLs permit the user to
// make the resulting changes.
func (w *writer) runWithACLs() error {
	rules, bound := acl.Of(w.old, acl.User{Name: w.req.User, Groups: w.req.Groups})
	if !bound {
		return w.run()
	}
	real := w.old
	w.guard = rules.Guard(real)
	if w.req.Op == cib.OpUpgrade && w.guard.Hides() {
		return w.deniedError(fmt.Errorf("%w: cannot upgrade the CIB, because ACLs hide parts of it", acl.ErrDenied))
	}
	w.old = w.guard.Document()
	w.startDraft(w.old)
	if err := w.run(); err != nil {
		return err
	}
	w.old, w.root = real, document.Clone(w.root)
	if err := w.guard.Check(w.root); err != nil {
		return w.deniedError(err)
	}
	return nil
}

// deniedError returns the error for an ACL violation. Clients see only Pacemaker's message.
// The reason goes to the log, because it may name elements that the user cannot read.
func (w *writer) deniedError(reason error) error {
	return fmt.Errorf("%w (user %s: %w)", w.refuse(cib.CodeNoPriv, msgDenied), w.req.User, reason)
}

// visibleFaults removes the validation errors that concern elements the user may not read.
func (w *writer) visibleFaults(faults []schema.Fault) []schema.Fault {
	if w.guard == nil {
		return faults
	}
	hidden := w.guard.Hidden(w.root)
	var visible []schema.Fault
	for _, f := range faults {
		if !hidden[f.Path] {
			visible = append(visible, f)
		}
	}
	return visible
}
