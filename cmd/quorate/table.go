// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/quorate/quorate"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/corosync"
	"github.com/quorate/quorate/cli/heartbeat"
	"github.com/quorate/quorate/cli/pacemaker/crmmon"
	"github.com/quorate/quorate/cli/pacemaker/report"
	"github.com/quorate/quorate/cli/pacemaker/simulate"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cli/quorate/adopt"
	"github.com/quorate/quorate/cli/quorate/agenttest"
	"github.com/quorate/quorate/cli/quorate/agenttool"
	"github.com/quorate/quorate/cli/quorate/alerttool"
	"github.com/quorate/quorate/cli/quorate/backup"
	"github.com/quorate/quorate/cli/quorate/check"
	"github.com/quorate/quorate/cli/quorate/convert"
	"github.com/quorate/quorate/cli/quorate/initcluster"
	"github.com/quorate/quorate/cli/quorate/install"
	"github.com/quorate/quorate/cli/quorate/remotekey"
	"github.com/quorate/quorate/cli/quorate/run"
	"github.com/quorate/quorate/cli/quorate/sbdtool"
	"github.com/quorate/quorate/cli/quorate/survives"
	"github.com/quorate/quorate/cli/rgmanager"
	"github.com/quorate/quorate/cli/shell"
	"github.com/quorate/quorate/internal/nearest"
)

// tools returns all tools in the program. The list below omits some packages under cli, because their tools are already
// part of quick.Tools.
func tools() []cli.Tool {
	return slices.Concat(
		run.Tools(),
		run.ConsoleTools(),
		agenttool.Tools(),
		agenttest.Tools(),
		quick.Tools(),
		corosync.Tools(),
		simulate.Tools(),
		crmmon.Tools(),
		report.Tools(),
		check.Tools(),
		survives.Tools(),
		sbdtool.Tools(),
		initcluster.Tools(find),
		remotekey.Tools(),
		backup.Tools(),
		alerttool.Tools(),
		install.Tools(quorate.Files, slices.Collect(maps.Keys(daemons()))),
		adopt.Tools(),
		convert.Tools(),
		heartbeat.Tools(),
		rgmanager.Tools(),
		shell.Tools(shell.Options{Find: find}),
	)
}

// suggestTool prints the name of the tool that is most similar to word, if there is one.
func suggestTool(w io.Writer, word string) {
	names := []string{"help", "status", "version"}
	for _, t := range tools() {
		names = append(names, t.Name)
	}
	if name := nearest.Word(word, names); name != "" {
		fmt.Fprintf(w, "Did you mean %s?\n", name)
	}
}
