// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmnode

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
)

// Tools returns crm_node and crmadmin.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "crm_node", Short: "show the cluster's nodes and membership", Run: RunNode},
		{Name: "crmadmin", Short: "query the cluster's controllers", Run: RunAdmin},
	}
}

const defaultTimeout = 30 * time.Second

// withController calls f with the local controller, and converts connection errors into the tools'
// messages.
func withController(ctx context.Context, io *cli.IO, timeout time.Duration, f func(context.Context, crmd.Controller) error) error {
	c, err := cibsource.Controller(io)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err = f(ctx, c)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ipc.ErrUnavailable):
		return &exit.ErrorCode{Code: exit.Disconnect, Err: err, Msg: "error: Could not connect to controller: Connection refused"}
	case errors.Is(err, ipc.ErrDenied):
		return &exit.ErrorCode{Code: exit.InsufficientPriv, Err: err, Msg: "error: Could not connect to controller: Permission denied"}
	case errors.Is(err, crmd.ErrDenied):
		return exit.Errorf(exit.InsufficientPriv, "crm_node: %w", err)
	}
	return err
}
