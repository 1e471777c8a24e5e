// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/crmd/calls"
	"github.com/quorate/quorate/crmd/step"
)

// FenceFailed makes a [step.FenceFailed] call for a user, who needs the same permission as for [Engine.Fence]. It ignores
// the call's token.
func (e *Engine) FenceFailed(ctx context.Context, u acl.User, call step.FenceFailed) error {
	c := userController{Engine: e, user: u}
	err := c.checkAccess(ctx, func(r calls.Rights) error {
		for _, p := range e.core.Peers() {
			if p.ID == uint32(call.Node) {
				return r.ToFence(p.Name)
			}
		}
		return r.ToFence("*")
	})
	if err != nil {
		return err
	}
	return e.call(ctx, func(t step.Token) step.Event {
		call.Token = t
		return call
	})
}
