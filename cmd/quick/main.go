// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command quick is a multi-call program for the tools that scripts call frequently. Each
// tool is run through a symbolic link with the tool's name. When run as "quick", the
// program lists the tools for "make install".
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cmd/internal/early"
)

func main() {
	name := filepath.Base(os.Args[0])
	tools := quick.Tools()
	for _, t := range tools {
		if t.Name == name {
			if !t.Brief {
				early.RestoreProcessors()
			}
			stdio := cli.OS(name)
			stdio.Program = os.Args[0]
			os.Exit(quick.CarryOut(signalContext(quick.EndsSoon(t, stdio)), t, stdio, os.Args[1:]))
		}
	}
	for _, t := range tools {
		if t.Dir != cli.NoLink {
			fmt.Println(t.Name)
		}
	}
}

// signalContext returns a context that is canceled by SIGTERM or SIGINT. Installing a signal handler creates three
// extra threads. To avoid that cost, a tool that normally exits quickly installs the handler only after 50 ms. A
// signal that arrives within the first 50 ms simply kills such a tool.
func signalContext(brief bool) context.Context {
	const long = 50 * time.Millisecond
	ctx, cancel := context.WithCancel(context.Background())
	catch := func() {
		caught, _ := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
		context.AfterFunc(caught, cancel)
	}
	if brief {
		time.AfterFunc(long, catch)
	} else {
		catch()
	}
	return ctx
}
