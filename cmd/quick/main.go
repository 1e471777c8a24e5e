// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command quick is the tools that scripts call over and over, each by a link of its
// name. Called by its own name it lists them, for make install.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quick"
)

func main() {
	name := filepath.Base(os.Args[0])
	tools := quick.Tools()
	for _, t := range tools {
		if t.Name == name {
			ctx, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
			code := quick.CarryOut(ctx, t, cli.OS(name), os.Args[1:])
			os.Exit(code)
		}
	}
	for _, t := range tools {
		if t.Dir != cli.NoLink {
			fmt.Println(t.Name)
		}
	}
}
