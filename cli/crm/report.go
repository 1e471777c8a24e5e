// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli/remote"
)

const (
	reportUsage = "[-f FROM] [-t TO] [-n NODES] [-E FILE]… [-p PATTERN]… [-S] [-Q] [-M] [-d] [-u USER] [-X SSH-OPTIONS] [DEST]"
	// defaultLookback is the default length of the period that "crm report" and "crm
	// history" cover.
	defaultLookback = "12H"
)

// makeReport runs crm_report with crmsh's options and defaults.
func makeReport(ctx context.Context, sh *shell, args []string) error {
	args = slices.Clone(args)
	for i, a := range args {
		switch a {
		case "-E":
			args[i] = "--logfile"
		case "-X":
			if i+1 == len(args) {
				return errors.New("report: -X needs options for ssh")
			}
			args[i], args[i+1] = "--rsh", remote.Default+" "+args[i+1]
		}
	}
	// Parse just enough options to decide which defaults to add. crm_report validates all the
	// others.
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.ParseErrorsAllowlist.UnknownFlags = true
	fs.Usage = func() {}
	from, dest := fs.StringP("from", "f", "", ""), fs.String("dest", "", "")
	for _, flag := range []string{"d as-directory", "S single-node", "Q quick", "M no-search", "s hb-report"} {
		short, long, _ := strings.Cut(flag, " ")
		fs.BoolP(long, short, false, "")
	}
	if err := fs.Parse(args); err != nil {
		return err
	}
	if *from == "" {
		args = append(args, "--from", defaultLookback)
	}
	if *dest == "" && fs.NArg() == 0 {
		args = append(args, "--dest", "crm_report-"+time.Now().Format("2006-01-02-150405"))
	}
	return sh.runTool(ctx, "crm_report", args...)
}
