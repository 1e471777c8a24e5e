// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command console-login verifies a user's password for consoled and then runs with that
// user's permissions. systemd starts it with the connection from consoled as its standard
// input. See package console/login.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/console/login"
	"github.com/quorate/quorate/internal/paths"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "console-login:", err)
		os.Exit(1)
	}
}

func run() error {
	conn, _ := net.FileConn(os.Stdin)
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return errors.New("standard input is not a Unix socket; this program must be started by quorate-console-login.socket")
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	h := login.Helper{
		Paths: paths.Tree{Root: os.Getenv(paths.RootVariable)}, Libexec: filepath.Dir(self),
		Log: os.Stderr, Verify: login.Shadow, Become: login.Become, Inspect: login.Inspect,
	}
	if mux := os.Getenv("CONSOLE_SASLAUTHD"); mux != "" {
		h.Verify = login.Saslauthd(mux)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	return h.Serve(ctx, socket)
}
