// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
)

// sinceAccess is the version in which each replica holds writes to the access control
// lists at their place in the order, so that all decide alike. Where a member speaks
// less, all carry out whatever they are sent, and the origin alone decides, by the
// document that it has at that moment.
const sinceAccess = 3

// refuses returns why the user of a new message may not have what it asks for. A
// repetition of a numbered request gets its first answer instead.
func (c *Core) refuses(m *message) error {
	if key := m.key(); key != "" {
		if _, again := c.done.byKey[key]; again {
			return nil
		}
	}
	var err error
	switch m.Kind {
	case kindWrite:
		err = c.mayWrite(cib.Request(*m.Req), *m.Meta)
	case kindAttr:
		err = c.maySet(*m.Attr)
	}
	if err != nil {
		c.notice(0, "refused by access control lists", "why", err)
	}
	return err
}

func denied(err error) bool {
	e, ok := errors.AsType[*cib.Error](err)
	return ok && e.Code == cib.CodeNoPriv
}

func (c *Core) mayWrite(req cib.Request, meta operation.Meta) error {
	if _, bound := acl.Of(c.root, acl.User{Name: req.User, Groups: req.Groups}); !bound {
		return nil
	}
	meta.KeepStatus, meta.Decided = true, false
	out, err := operation.Apply(c.root, req, meta)
	if denied(err) {
		return err
	}
	if err != nil || c.terms.version >= sinceAccess {
		return nil
	}
	// The others will not leave out what the user cannot see.
	meta.Decided = true
	if raw, err := operation.Apply(c.root, req, meta); err != nil || !document.Equal(raw.Root, out.Root) {
		return &cib.Error{Code: cib.CodeNoPriv, Op: req.Op, Msg: "Permission denied"}
	}
	return nil
}

// maySet decides on an update of transient attributes: the user must be allowed to
// write them to the document at once, whether or when that will happen.
func (c *Core) maySet(up attrs.Update) error {
	u := acl.User{Name: up.User, Groups: up.Groups}
	rules, bound := acl.Of(c.root, u)
	if !bound {
		return nil
	}
	targets, err := c.table.Targets(c.root, up)
	if err != nil {
		return nil //nolint:nilerr // the update will fail with it
	}
	access := rules.On(c.root)
	for _, t := range targets {
		for _, nv := range t.Pairs {
			if access.To(nv) != acl.Write {
				return &cib.Error{Code: cib.CodeNoPriv, Op: cib.OpModify, Msg: "Permission denied"}
			}
		}
		t.Write.User, t.Write.Groups = u.Name, u.Groups
		if _, err := operation.Apply(c.root, t.Write, operation.Meta{KeepStatus: true}); denied(err) {
			return err
		}
	}
	return nil
}
