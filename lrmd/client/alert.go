// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/quorate/quorate/lrmd"
	lrmdv1 "github.com/quorate/quorate/proto/lrmd/v1"
)

// Alert asks the executor to start an alert agent. It does not wait for the agent to
// finish.
func (c *Client) Alert(ctx context.Context, a lrmd.Alert) error {
	_, err := c.api.Alert(ctx, &lrmdv1.AlertRequest{Id: a.ID, Path: a.Path, Env: a.Env, Timeout: durationpb.New(a.Timeout)})
	return c.errs.FromStatus(err)
}
