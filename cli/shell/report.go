// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"time"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/pacemaker/report"
)

const (
	reportUsage = "[-f FROM] [-t TO] [-n NODES] [-E FILE]… [-p PATTERN]… [-S] [-Q] [-M] [-d] [-u USER] [-X SSH-OPTIONS] [DEST]"
	// defaultLookback is the default length of the period that "crm report" covers.
	defaultLookback = 12 * time.Hour
)

// makeReport passes the user's words to crm_report, with crmsh's defaults.
func makeReport(ctx context.Context, sh *shell, args []string) error {
	defaults := report.Defaults{Lookback: defaultLookback, Dest: "crm_report-" + time.Now().Format("2006-01-02-150405")}
	return sh.call("crm_report", func(io *cli.IO) error { return errorOfCode(report.RunForShell(ctx, io, defaults, args)) })
}
