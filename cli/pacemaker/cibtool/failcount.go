// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
)

// ShowFailCount prints a fail count as crm_failcount does.
func ShowFailCount(ctx context.Context, io *cli.IO, f resource.FailCount) error {
	return showFailCount(ctx, io, f, false)
}

func showFailCount(ctx context.Context, io *cli.IO, f resource.FailCount, onlyValue bool) error {
	root, err := cibsource.Load(ctx, io)
	if err != nil {
		return operationError("crm_failcount", err)
	}
	total, ok := f.Total(root)
	switch {
	case !ok:
		return exit.Errorf(exit.NoSuch, "crm_failcount: Could not map name=%s to a UUID", f.Node)
	case onlyValue:
		io.Printf("%s\n", operation.ScoreText(total))
	default:
		io.Printf("scope=status  name=%s value=%s\n", f.Attribute(), operation.ScoreText(total))
	}
	return nil
}

// ClearFailCount clears failures as crm_failcount does.
func ClearFailCount(ctx context.Context, io *cli.IO, f resource.FailCount) error {
	clearFailures := clearInCluster
	if cibsource.File(io) != "" {
		clearFailures = clearInFile
	}
	if err := clearFailures(ctx, io, f); err != nil {
		return err
	}
	io.Printf("Cleaned up %s on %s\n", f.Resource, f.Node)
	return nil
}

func clearInFile(ctx context.Context, io *cli.IO, f resource.FailCount) error {
	store, err := cibsource.Open(io)
	if err != nil {
		return operationError("crm_failcount", err)
	}
	defer func() { _ = store.Close() }()
	return operationError("crm_failcount", store.SetAttr(ctx, f.Deletion()))
}

func clearInCluster(ctx context.Context, io *cli.IO, f resource.FailCount) error {
	disconnected := exit.Errorf(exit.Disconnect, "error: Could not connect to controller: Connection refused")
	ctl, err := cibsource.Controller(io)
	if err != nil {
		return disconnected
	}
	defer func() { _ = ctl.Close() }()
	if err = ctl.Cleanup(ctx, f.Cleanup()); cibsource.Code(err) == exit.Disconnect {
		return disconnected
	}
	return operationError("crm_failcount", err)
}
