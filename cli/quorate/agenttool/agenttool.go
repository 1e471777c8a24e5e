// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package agenttool

import (
	"context"
	"strings"

	"github.com/quorate/quorate/agents/shipped"
	"github.com/quorate/quorate/cli"
)

// Tools returns the "quorate ocf" command.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "ocf", Short: "run one of the agents that Quorate ships", Dir: cli.NoLink, Run: ocf},
	}
}

// ocf runs a built-in agent and returns the agent's exit code. It is reached through the wrapper
// scripts in the agent directories, and through files that start with "#!/usr/sbin/quorate ocf".
func ocf(ctx context.Context, io *cli.IO, args []string) int {
	if len(args) == 0 {
		io.Errorf("usage: quorate ocf NAME ACTION; NAME is one of %s\n", strings.Join(shipped.Names(), ", "))
		return 2
	}
	if len(args) > 2 && !strings.HasPrefix(args[1], "-") { // Only fence agents take options, and they check them.
		io.Errorf("quorate ocf: %v\n", cli.StrayWord(args[2]))
		return 2
	}
	act := ""
	if len(args) > 1 {
		act = args[1]
	}
	c := &shipped.Call{Getenv: io.Env, Stdin: io.Stdin, Stdout: io.Stdout, Stderr: io.Stderr, Args: args[1:]}
	return int(c.Run(ctx, args[0], act))
}
