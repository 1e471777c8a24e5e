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
	"github.com/quorate/quorate/cli/adopt"
	"github.com/quorate/quorate/cli/agenttest"
	"github.com/quorate/quorate/cli/agenttool"
	"github.com/quorate/quorate/cli/alerttool"
	"github.com/quorate/quorate/cli/backup"
	"github.com/quorate/quorate/cli/check"
	"github.com/quorate/quorate/cli/classic"
	"github.com/quorate/quorate/cli/convert"
	"github.com/quorate/quorate/cli/corosync"
	"github.com/quorate/quorate/cli/crm"
	"github.com/quorate/quorate/cli/crmmon"
	"github.com/quorate/quorate/cli/firstrun"
	"github.com/quorate/quorate/cli/install"
	"github.com/quorate/quorate/cli/quick"
	"github.com/quorate/quorate/cli/remotekey"
	"github.com/quorate/quorate/cli/report"
	"github.com/quorate/quorate/cli/run"
	"github.com/quorate/quorate/cli/sbdtool"
	"github.com/quorate/quorate/cli/simulate"
	"github.com/quorate/quorate/cli/survives"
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
		firstrun.Tools(find),
		remotekey.Tools(),
		backup.Tools(),
		alerttool.Tools(),
		install.Tools(quorate.Files, slices.Collect(maps.Keys(daemons()))),
		adopt.Tools(),
		convert.Tools(),
		classic.Tools(),
		crm.Tools(crm.Options{Find: find}),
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
