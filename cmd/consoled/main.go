// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command consoled serves the web console; see consoled(8).
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/quorate/quorate/console/program"
	"github.com/quorate/quorate/internal/daemon"
	"github.com/quorate/quorate/internal/paths"
)

func main() {
	if len(os.Args) < 2 || strings.HasPrefix(os.Args[1], "-") {
		daemon.Main("consoled", program.Setup)
	}
	if err := program.Command(context.Background(),
		paths.Tree{Root: os.Getenv(paths.RootVariable)}, os.Stdout, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "quorate console:", err)
		os.Exit(1)
	}
}
