// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remote

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd"
)

// store is the CIB API as it is served to a remote node.
type store struct {
	cib.Store
	node string
}

func (s store) As(acl.User) cib.Store { return s }

func (s store) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	req.User, req.Groups = "", nil
	return s.Store.Do(ctx, req)
}

func (s store) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	up.User, up.Groups, up.Node = "", nil, cmp.Or(up.Node, s.node)
	return s.Store.SetAttr(ctx, up)
}

// controller is the controller API as it is served to a remote node.
type controller struct {
	crmd.Controller
	node string
}

func (c controller) As(acl.User) crmd.Controller { return c }

func (c controller) Status(ctx context.Context) (crmd.Status, error) {
	st, err := c.Controller.Status(ctx)
	st.Node, st.ID = c.node, 0
	return st, err
}

func (c controller) RequestShutdown(context.Context) error {
	return fmt.Errorf("%w: %s is a remote node; to shut it down, stop pacemaker_remote on that node", crmd.ErrDenied, c.node)
}
