// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"slices"
)

// top is the level at which the shell begins.
func top() *level {
	return &level{name: "", commands: append([]command{
		{name: "status", usage: statusUsage(), short: "show the state of the cluster", run: showStatus},
		{name: "configure", short: "the configuration of the cluster", level: configureLevel},
		{name: "resource", short: "resources: start, stop, move, clean up", level: resourceLevel},
		{name: "node", short: "nodes: standby, maintenance, attributes, fencing", level: nodeLevel},
		{name: "ra", short: "resource agents and their parameters", level: raLevel},
		{name: "cib", short: "shadow copies of the configuration", level: cibLevel},
		{name: "cibstatus", short: "try out failures on paper", level: cibstatusLevel},
		{name: "site", short: "tickets of a cluster that is one site of several", level: siteLevel},
		{name: "maintenance", short: "have the cluster leave resources alone", level: maintenanceLevel},
		{name: "assist", short: "make common arrangements in the configuration", level: assistAlone},
		{name: "options", short: "how the shell behaves", level: optionsLevel},
		{name: "verify", short: "check the cluster's configuration", usage: "[scores]", checked: true, run: verifyCluster},
	}, operatingLevels()...)}
}

// passOn makes a command that another tool carries out with the same words.
func passOn(tool string, first ...string) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		return sh.tool(ctx, tool, append(slices.Clone(first), args...)...)
	}
}

// screen is the width that lists are made for.
const screen = 80

// columns prints words side by side, in the order of reading.
func (sh *shell) columns(list []string) {
	width := 1
	for _, w := range list {
		width = max(width, len(w)+2)
	}
	per := max(1, screen/width)
	for i, w := range list {
		if i%per == per-1 || i == len(list)-1 {
			sh.io.Printf("%s\n", w)
		} else {
			sh.io.Printf("%-*s", width, w)
		}
	}
}

// environment has the tools work with another value of a variable.
func (sh *shell) environment(name, value string) {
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
