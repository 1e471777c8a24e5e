// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"time"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/calls"
)

// As returns a controller that checks each call against the CIB's access control lists for the given user.
func (e *Engine) As(u acl.User) crmd.Controller {
	if u.Privileged() {
		return e
	}
	return &userController{Engine: e, user: u}
}

// A userController serves an unprivileged user. Anyone who can use the socket may read the
// membership, the controllers' states and agent metadata, because these are not part of
// the CIB. Shutdown requests are checked in the server package.
type userController struct {
	*Engine
	user acl.User
}

// checkAccess runs an access check. The check runs on the main loop's goroutine, which
// owns the CIB document.
func (c *userController) checkAccess(ctx context.Context, decide func(calls.Rights) error) error {
	denied, err := queryLoop(ctx, c.Engine, func() error { return decide(calls.RightsOf(c.core.Document(), c.user)) })
	if err != nil {
		return err
	}
	if denied != nil {
		c.cfg.Log.Warn("the access control lists denied a request", "user", c.user.Name, "why", denied.Error())
	}
	return denied
}

// Fence implements [crmd.Controller].
func (c *userController) Fence(ctx context.Context, node, action string, timeout, delay time.Duration) error {
	if err := c.checkAccess(ctx, func(r calls.Rights) error { return r.ToFence(node) }); err != nil {
		return err
	}
	return c.Engine.Fence(ctx, node, action, timeout, delay)
}

// ConfirmFenced implements [crmd.Controller].
func (c *userController) ConfirmFenced(ctx context.Context, node string) error {
	if err := c.checkAccess(ctx, func(r calls.Rights) error { return r.ToFence(node) }); err != nil {
		return err
	}
	return c.Engine.ConfirmFenced(ctx, node)
}

// FenceHistory implements [crmd.Controller].
func (c *userController) FenceHistory(ctx context.Context, node string) ([]crmd.FenceEvent, error) {
	return queryLoop(ctx, c.Engine, func() []crmd.FenceEvent {
		return calls.RightsOf(c.core.Document(), c.user).History(c.core.FenceHistory(node))
	})
}

// ClearFenceHistory implements [crmd.Controller].
func (c *userController) ClearFenceHistory(ctx context.Context, node string) error {
	if err := c.checkAccess(ctx, func(r calls.Rights) error { return r.ToFence(node) }); err != nil {
		return err
	}
	return c.Engine.ClearFenceHistory(ctx, node)
}

// FenceDevices implements [crmd.Controller].
func (c *userController) FenceDevices(ctx context.Context, node string) ([]string, error) {
	return queryLoop(ctx, c.Engine, func() []string {
		return calls.RightsOf(c.core.Document(), c.user).Devices(c.core.FenceDevices(node))
	})
}

// Cleanup implements [crmd.Controller].
func (c *userController) Cleanup(ctx context.Context, req crmd.CleanupRequest) error {
	if err := c.checkAccess(ctx, func(r calls.Rights) error { return r.ToCleanup(req) }); err != nil {
		return err
	}
	return c.Engine.Cleanup(ctx, req)
}

// Fail implements [crmd.Controller].
func (c *userController) Fail(ctx context.Context, resource, node string) error {
	if err := c.checkAccess(ctx, calls.Rights.ToFail); err != nil {
		return err
	}
	return c.Engine.Fail(ctx, resource, node)
}

// RemoveNode implements [crmd.Controller].
func (c *userController) RemoveNode(ctx context.Context, node string) error {
	if err := c.checkAccess(ctx, func(r calls.Rights) error { return r.ToRemove(node) }); err != nil {
		return err
	}
	return c.Engine.RemoveNode(ctx, node)
}
