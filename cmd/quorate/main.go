// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/quorate/quorate/agents/exec"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cli/quorate/man"
)

func main() {
	exec.ServeSubreaper()
	if daemon, ok := daemons()[filepath.Base(os.Args[0])]; ok {
		daemon()
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	code := dispatch(ctx, os.Args)
	stop()
	os.Exit(code)
}

// dispatch runs the tool named by argv[0]. If argv[0] is not a tool, it runs the tool
// named by the first argument.
func dispatch(ctx context.Context, argv []string) int {
	name, args := filepath.Base(argv[0]), argv[1:]
	if tool, ok := find(name); ok {
		stdio := cli.OS(name)
		stdio.Program = argv[0]
		return quick.CarryOut(ctx, tool, stdio, args)
	}
	if len(args) == 0 {
		list(os.Stderr)
		return int(exit.Usage)
	}
	if len(args) == 2 && args[0] == "help" {
		args = []string{args[1], "--help"}
	}
	if len(args) > 1 && slices.Contains([]string{"help", "--help", "-h", "version", "--version", "tools"}, args[0]) {
		fmt.Fprintf(os.Stderr, "quorate %s: %v\n", args[0], cli.StrayWord(args[len(args)-1]))
		return int(exit.Usage)
	}
	switch args[0] {
	case "status":
		args = append([]string{"crm_mon", "--one-shot", "--inactive"}, args[1:]...)
	case "help", "--help", "-h":
		list(os.Stdout)
		return int(exit.OK)
	case "version", "--version":
		fmt.Println(cli.Build())
		return int(exit.OK)
	case "tools":
		printLinks(os.Stdout)
		return int(exit.OK)
	case "man":
		return man.Generate(ctx, tools(), args[1:])
	}
	tool, ok := find(args[0])
	if !ok {
		fmt.Fprintf(os.Stderr, "quorate: unknown tool %q; run 'quorate help' for a list\n", args[0])
		suggestTool(os.Stderr, args[0])
		return int(exit.Usage)
	}
	return quick.CarryOut(ctx, tool, cli.OS(args[0]), args[1:])
}

func find(name string) (cli.Tool, bool) {
	for _, t := range tools() {
		if t.Name == name {
			return t, true
		}
	}
	return cli.Tool{}, false
}

func list(w io.Writer) {
	fmt.Fprintln(w, "Usage: quorate TOOL [ARGUMENT…]")
	for _, t := range tools() {
		fmt.Fprintf(w, "  %-22s %s\n", t.Name, t.Short)
	}
}

// printLinks prints one "DIRECTORY NAME" line for each tool. "make install" uses these lines to
// create the symbolic links.
func printLinks(w io.Writer) {
	for _, t := range tools() {
		dir := t.Dir
		if dir == "" {
			dir = "sbin"
		}
		fmt.Fprintln(w, dir, t.Name)
	}
}
