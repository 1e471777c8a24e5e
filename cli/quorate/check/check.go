// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package check implements "quorate check", which reports the problems of a cluster in the manner of a Nagios plugin.
package check

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/health"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/observe"
	"github.com/quorate/quorate/cli/internal/output"
)

const short = "report each problem of the cluster with its cause and the next command"

// exitCodes holds the exit codes of a Nagios plugin.
var exitCodes = map[health.Severity]int{health.OK: 0, health.Warning: 1, health.Critical: 2, health.Unknown: 3}

type options struct {
	format string
	ignore []string
}

// Tools returns the "quorate check" command.
func Tools() []cli.Tool {
	return []cli.Tool{{Name: "check", Short: short, Dir: cli.NoLink, Computes: true, Run: runCheck}}
}

func runCheck(ctx context.Context, io *cli.IO, args []string) int {
	var o options
	worst := health.OK
	cmd := &cobra.Command{
		Use: "check", Short: short, Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) (err error) {
			worst, err = o.run(ctx, io)
			return err
		},
	}
	o.format = string(output.Text)
	output.FormatFlag(cmd.Flags(), &o.format, "", output.Text, output.JSON)
	cmd.Flags().StringSliceVar(&o.ignore, "ignore", nil, "leave out the findings with these `codes`, such as no-fencing,standby")
	if cli.Execute(ctx, io, cmd, args) != 0 {
		worst = health.Unknown // monitoring systems accept no other exit code for a usage error
	}
	return exitCodes[worst]
}

func (o *options) run(ctx context.Context, io *cli.IO) (health.Severity, error) {
	if o.format != "text" && o.format != "json" {
		return 0, fmt.Errorf("quorate check: --output-as must be text or json, not %q", o.format)
	}
	for _, code := range o.ignore {
		if !slices.Contains(health.Codes(), health.Code(code)) {
			return 0, fmt.Errorf("quorate check: --ignore: %q is not one of %s", code, health.Codes())
		}
	}
	findings := slices.DeleteFunc(health.Check(observe.Cluster(ctx, io)), func(f health.Finding) bool {
		return slices.Contains(o.ignore, string(f.Code))
	})
	worst := health.Worst(findings)
	if o.format == "json" {
		return worst, writeJSON(io, findings)
	}
	for _, f := range findings {
		// Nagios takes the text after a vertical bar for performance data.
		io.Printf("%s [%s] %s\n", f.Severity, f.Code, strings.ReplaceAll(f.String(), "|", "/"))
	}
	switch {
	case len(findings) > 0:
	case cibsource.File(io) != "":
		io.Printf("OK: no problems found in the CIB file; the machines were not checked\n")
	default:
		io.Printf("OK: no problems found\n")
	}
	return worst, nil
}

func writeJSON(io *cli.IO, findings []health.Finding) error {
	type finding struct {
		Severity string   `json:"severity"`
		Code     string   `json:"code"`
		Subjects []string `json:"subjects"`
		Text     string   `json:"text"`
		Command  string   `json:"command"`
		On       string   `json:"command_node"`
	}
	worst := health.Worst(findings)
	result := struct {
		Severity string    `json:"severity"`
		ExitCode int       `json:"exit_code"`
		Findings []finding `json:"findings"`
	}{Severity: strings.ToLower(worst.String()), ExitCode: exitCodes[worst]}
	for _, f := range findings {
		result.Findings = append(result.Findings,
			finding{strings.ToLower(f.Severity.String()), string(f.Code), f.Subjects, f.Text, f.Command, f.On})
	}
	return output.WriteJSON(io.Stdout, "check", result)
}
