// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cli"
)

// topLevel returns the level at which the shell starts.
func topLevel() *level {
	return &level{name: "", commands: append([]command{
		{name: "status", usage: statusUsage(), short: "show the state of the cluster", ownParser: true, run: showStatus},
		{name: "configure", short: "show and edit the cluster configuration", level: configureLevel},
		{name: "resource", short: "resources: start, stop, move, clean up", level: resourceLevel},
		{name: "node", short: "nodes: standby, maintenance, attributes, fencing", level: nodeLevel},
		{name: "ra", short: "resource agents and their parameters", level: raLevel},
		{name: "cib", short: "shadow copies of the configuration", level: cibLevel},
		{name: "cibstatus", short: "simulate failures", level: cibstatusLevel},
		{name: "site", short: "manage the tickets of this site in a multi-site cluster", level: siteLevel},
		{name: "maintenance", short: "put resources or the whole cluster into maintenance mode", level: maintenanceLevel},
		{name: "assist", short: "shortcuts for common configuration tasks", level: standaloneAssistLevel},
		{name: "options", short: "settings of the shell", level: optionsLevel},
		{name: "verify", short: "check the cluster's configuration", usage: "[scores]", run: verifyCluster},
	}, operatingLevels()...)}
}

// toolHandler returns a handler that passes the user's own words, unchanged, to a subcommand of another tool.
func toolHandler(tool, subcommand string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		missing := fmt.Errorf("the tool %s is not included in this program", tool)
		if sh.find == nil {
			return missing
		}
		t, ok := sh.find(tool)
		if !ok {
			return missing
		}
		return sh.call(tool, func(io *cli.IO) error { return errorOfCode(t.Run(ctx, io, append([]string{subcommand}, args...))) })
	}
}

// screenWidth is the terminal width that lists are formatted for.
const screenWidth = 80

// printColumns prints words in columns, filling each row from left to right.
func (sh *shell) printColumns(list []string) {
	width := 1
	for _, w := range list {
		width = max(width, len(w)+2)
	}
	per := max(1, screenWidth/width)
	for i, w := range list {
		if i%per == per-1 || i == len(list)-1 {
			sh.io.Printf("%s\n", w)
		} else {
			sh.io.Printf("%-*s", width, w)
		}
	}
}

// setEnv overrides an environment variable for the tools that the shell runs.
func (sh *shell) setEnv(name, value string) {
	io := *sh.io
	before := io.Env
	io.Env = func(n string) string {
		if n == name {
			return value
		}
		return before(n)
	}
	sh.io = &io
}
