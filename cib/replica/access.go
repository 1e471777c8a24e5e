// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"errors"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/operation"
)

// checkAccess returns an error if the ACLs deny a new request. It does not check a retry
// of a request that was already applied, because the retry only returns the result of the
// first attempt.
func (c *Core) checkAccess(m *message) error {
	if key := m.key(); key != "" {
		if _, again := c.results.byKey[key]; again {
			return nil
		}
	}
	var err error
	switch m.Kind {
	case kindWrite:
		err = c.checkWriteAccess(cib.Request(*m.Req), *m.Meta)
	case kindAttr:
		err = c.checkAttrAccess(*m.Attr)
	}
	if err != nil {
		c.notice(0, "refused by access control lists", "why", err)
	}
	return err
}

func isACLError(err error) bool {
	e, ok := errors.AsType[*cib.Error](err)
	return ok && e.Code == cib.CodeNoPriv
}

func (c *Core) checkWriteAccess(req cib.Request, meta operation.Meta) error {
	if _, bound := acl.Of(c.root, acl.User{Name: req.User, Groups: req.Groups}); !bound {
		return nil
	}
	meta.KeepStatus = true
	if _, err := operation.Apply(c.root, req, meta); isACLError(err) {
		return err
	}
	return nil
}

// checkAttrAccess checks an update of transient attributes against the ACLs. It checks the
// update as if the values were written to the document right now. This also holds for dampened
// values, which are written later, and for values that are never written.
func (c *Core) checkAttrAccess(up attrs.Update) error {
	u := acl.User{Name: up.User, Groups: up.Groups}
	rules, bound := acl.Of(c.root, u)
	if !bound {
		return nil
	}
	targets, err := c.table.Targets(c.root, up)
	if err != nil {
		return nil //nolint:nilerr // the update itself fails with the same error
	}
	access := rules.On(c.root)
	for _, t := range targets {
		for _, nv := range t.Pairs {
			if access.To(nv) != acl.Write {
				return &cib.Error{Code: cib.CodeNoPriv, Op: cib.OpModify, Msg: "Permission denied"}
			}
		}
		t.Write.User, t.Write.Groups = u.Name, u.Groups
		if _, err := operation.Apply(c.root, t.Write, operation.Meta{KeepStatus: true}); isACLError(err) {
			return err
		}
	}
	return nil
}
