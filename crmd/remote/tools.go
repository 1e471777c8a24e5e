// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
)

// store is the CIB API as it is served to a remote node.
type store struct {
	cib.Store
	node string
}

func (s store) As(acl.User) cib.Store { return s }

func (s store) Do(ctx context.Context, req cib.Request) (cib.Result, error) {
	req.User, req.Groups = "", nil
	res, err := s.Store.Do(ctx, req)
	if req.Op == cib.OpQuery {
		err = markClosed(err)
	}
	return res, err
}

func (s store) Attrs(ctx context.Context, name, node string) ([]cib.Attr, error) {
	list, err := s.Store.Attrs(ctx, name, node)
	return list, markClosed(err)
}

// markClosed adds [cib.ErrClosed] to the error of a call that this node's cibd has not answered. The remote client can then
// tell that the call is worth repeating, and that its connection to this node still works.
func markClosed(err error) error {
	if errors.Is(err, ipc.ErrUnavailable) {
		return fmt.Errorf("%w: %w", cib.ErrClosed, err)
	}
	return err
}

func (s store) SetAttr(ctx context.Context, up cib.AttrUpdate) error {
	up.User, up.Groups, up.Node = "", nil, cmp.Or(up.Node, s.node)
	return markClosed(s.Store.SetAttr(ctx, up))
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
