// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource

import (
	"context"
	"errors"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/internal/ipc"
)

// Open opens the CIB that the tool works on. If CIB_user is set, requests are made on
// behalf of that user. The CIB daemon allows only root and the daemon user to act for
// another user.
func Open(io *cli.IO) (cib.Store, error) {
	if path := File(io); path != "" {
		return openFile(io, path, io.Env("CIB_user"))
	}
	return dial(io, io.Env("CIB_user"))
}

// Load opens the CIB, reads the whole document, and closes the CIB again.
func Load(ctx context.Context, sys *cli.IO) (*etree.Element, error) {
	store, err := Open(sys)
	if err != nil {
		return nil, err
	}
	defer func() { _ = store.Close() }()
	return cibio.Read(ctx, store)
}

// Words converts a CIB error into the message that Pacemaker's tools print for it.
func Words(err error) string {
	if refused, ok := errors.AsType[*cib.Error](err); ok {
		return refused.Msg
	}
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, ipc.ErrSilent) {
		return "Timer expired"
	}
	if Code(err) == exit.Disconnect {
		return "Transport endpoint is not connected"
	}
	return err.Error()
}

// Failed converts a CIB error into an error for a tool to return. The message consists of the caller's description
// of what failed, followed by Pacemaker's text for the error. The result also carries the exit code for the error.
func Failed(what string, err error) error {
	return exit.Errorf(Code(err), "%s: %s", what, strings.TrimPrefix(Words(err), "Could not connect to the CIB: "))
}

// Code returns the exit code for a CIB error.
func Code(err error) exit.Code {
	var refused *cib.Error
	switch {
	case err == nil:
		return exit.OK
	case errors.As(err, &refused):
		return exit.Code(refused.Code)
	case errors.Is(err, ipc.ErrUnavailable), errors.Is(err, cib.ErrClosed):
		return exit.Disconnect
	case errors.Is(err, ipc.ErrDenied), errors.Is(err, cib.ErrDenied), errors.Is(err, crmd.ErrDenied):
		return exit.InsufficientPriv
	case errors.Is(err, context.DeadlineExceeded):
		return exit.Timeout
	}
	return exit.Of(err)
}
