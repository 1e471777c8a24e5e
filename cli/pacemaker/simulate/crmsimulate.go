// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"context"
	"io"
	"os"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/pengine/simulate"
)

// apiVersion is the version of the XML output. It is Pacemaker's API version as of July 2026, because Quorate's
// scheduler behaves like the Pacemaker of that date.
const apiVersion = "2.42"

// Tools returns the crm_simulate tool.
func Tools() []cli.Tool {
	return []cli.Tool{
		{Name: "crm_simulate", Short: "show what the cluster would do", Computes: true, Run: runSimulate},
	}
}

// flags holds the parsed command line of crm_simulate.
type flags struct {
	o               simulate.Options
	args            []string
	run, inPlace    bool
	allActions      bool
	live            bool           // read the live cluster
	file            string         // the file to read instead of the live cluster; "-" is standard input
	inputFile       string         // the path of the shadow copy that replaces the live cluster
	original        *etree.Element // the CIB as it was read
	date            string
	dot, graph      string
	input, output   string // the paths for --save-input and --save-output
	profile         string
	repeat, verbose int
	as, to          string
	why             []string
}

func runSimulate(ctx context.Context, stdio *cli.IO, args []string) int {
	f := &flags{file: "-", args: stdio.CommandLine("crm_simulate", args)}
	cmd := &cobra.Command{
		Use: "crm_simulate", Short: "simulate a cluster's response to events",
		RunE: func(cmd *cobra.Command, _ []string) error { return f.execute(cmd.Context(), stdio) },
	}
	fs := cmd.Flags()
	f.defineOperationFlags(fs)
	f.defineEventFlags(fs)
	f.defineOutputFlags(fs)
	f.defineSourceFlags(fs)
	f.defineWhyFlag(fs)
	fs.BoolVarP(&f.o.Quiet, "quiet", "Q", false, "Display only essential output")
	f.as = string(output.Text)
	output.FormatFlag(fs, &f.as, "o", output.Text, output.XML, output.None)
	output.FileFlag(fs, &f.to)
	fs.CountVarP(&f.verbose, "verbose", "V", "Increase debug output (may be specified multiple times)")
	output.ApplyStyles(cmd, stdio, args).HandlesNone = true
	return cli.Execute(ctx, stdio, cmd, args)
}

func (f *flags) defineOperationFlags(fs *pflag.FlagSet) {
	fs.BoolVarP(&f.run, "run", "R", false, "Process the supplied input and show what actions the cluster will take in response")
	fs.BoolVarP(&f.o.Simulate, "simulate", "S", false,
		"Like --run, but also simulate taking those actions and show the resulting new status")
	fs.BoolVarP(&f.inPlace, "in-place", "X", false, "Like --simulate, but also store the results back to the input file")
	fs.BoolVarP(&f.o.Attributes, "show-attrs", "A", false, "Show node attributes")
	fs.BoolVarP(&f.o.FailCounts, "show-failcounts", "c", false, "Show resource fail counts")
	fs.BoolVarP(&f.o.Scores, "show-scores", "s", false, "Show allocation scores")
	fs.BoolVarP(&f.o.Utilization, "show-utilization", "U", false, "Show utilization information")
	fs.StringVarP(&f.profile, "profile", "P", "", "Process all the XML files in the directory `DIR` to create profiling data")
	fs.IntVarP(&f.repeat, "repeat", "N", 1, "With --profile, repeat each test `N` times and print timings")
	fs.BoolP("pending", "j", true, "Display pending state")
	_ = fs.MarkHidden("pending")
}

func (f *flags) defineEventFlags(fs *pflag.FlagSet) {
	i := &f.o.Inject
	fs.StringArrayVarP(&i.Up, "node-up", "u", nil, "Simulate bringing a `NODE` online")
	fs.StringArrayVarP(&i.Down, "node-down", "d", nil, "Simulate taking a `NODE` offline")
	fs.StringArrayVarP(&i.Fail, "node-fail", "f", nil, "Simulate a `NODE` failing")
	fs.StringArrayVarP(&i.Ops, "op-inject", "i", nil,
		"Simulate the operation result `OPSPEC` (see below), such as a failure, for the cluster to react to")
	fs.StringArrayVarP(&f.o.Failures, "op-fail", "F", nil,
		"If the operation in `OPSPEC` (see below) runs during the simulation, make it fail with return code RC. "+
			"The transition normally stops at the failed action. To continue, "+
			"save the result with --save-output and re-run with --xml-file")
	fs.StringVarP(&f.date, "set-datetime", "t", "", "Use `DATETIME` (ISO 8601 format) as the current time")
	fs.StringVarP(&i.Quorum, "quorum", "q", "", "Set `QUORUM` to '1' (or 'true') to indicate that the cluster has quorum; "+
		"this option takes effect only if another event is also simulated")
	fs.StringVarP(&i.Watchdog, "watchdog", "w", "",
		"Set `DEVICE` to '1' (or 'true') to indicate that the cluster has an active watchdog device")
	fs.StringArrayVarP(&i.Grant, "ticket-grant", "g", nil, "Simulate granting a `TICKET`")
	fs.StringArrayVarP(&i.Revoke, "ticket-revoke", "r", nil, "Simulate revoking a `TICKET`")
	fs.StringArrayVarP(&i.TicketStandby, "ticket-standby", "b", nil, "Simulate making a `TICKET` standby")
	fs.StringArrayVarP(&i.TicketOn, "ticket-activate", "e", nil, "Simulate activating a `TICKET`")
}

func (f *flags) defineOutputFlags(fs *pflag.FlagSet) {
	fs.StringVarP(&f.input, "save-input", "I", "", "Save the input configuration to the named `FILE`")
	fs.StringVarP(&f.output, "save-output", "O", "", "Save the output configuration to the named `FILE`")
	fs.StringVarP(&f.graph, "save-graph", "G", "", "Save the transition graph (XML format) to the named `FILE`")
	fs.StringVarP(&f.dot, "save-dotfile", "D", "", "Save the transition graph (DOT format) to the named `FILE`")
	fs.BoolVarP(&f.allActions, "all-actions", "a", false, "Display all possible actions in DOT graph (even if not part of transition)")
}

// defineSourceFlags declares the flags that select the input. The last one given wins.
func (f *flags) defineSourceFlags(fs *pflag.FlagSet) {
	fs.BoolFuncP("live-check", "L", "Connect to CIB manager and use the current CIB contents as input", func(string) error {
		f.live = true
		return nil
	})
	fs.FuncP("xml-file", "x", "Retrieve XML from the named `FILE`", func(name string) error {
		f.live, f.file = false, name
		return nil
	})
	fs.BoolFuncP("xml-pipe", "p", "Retrieve XML from stdin (the default)", func(string) error {
		f.live, f.file = false, "-"
		return nil
	})
}

// execute sets up the output format and runs the command.
func (f *flags) execute(ctx context.Context, stdio *cli.IO) error {
	as, err := output.ParseFormat(f.as, output.Text, output.XML, output.None)
	if err != nil {
		return exit.Errorf(exit.NoSuch, "Error creating output format %s: Unknown output format", f.as)
	}
	to := stdio.Stdout
	if f.to != "" && f.to != "-" {
		file, err := os.Create(f.to)
		if err != nil {
			return exit.Errorf(exit.CantCreat, "crm_simulate: Could not create '%s': %s", f.to, errorText(err))
		}
		defer file.Close()
		to = file
	}
	f.setImpliedOptions()
	switch as {
	case output.XML:
		x := &simulate.XMLOutput{}
		f.o.Out, f.o.Quiet = x, false
		err := f.profileOrSimulate(ctx, stdio)
		res := output.Result{Request: f.args, Body: x.Body, Code: exit.Of(err), Errors: x.Errors, API: apiVersion}
		if werr := res.Write(to); werr != nil {
			return werr
		}
		return err
	case output.None:
		f.o.Out = &textOutput{out: io.Discard, err: stdio.Stderr}
	default:
		t := &textOutput{out: to, err: stdio.Stderr}
		t.Plain = f.o.Scores && f.o.Quiet
		f.o.Out = t
		defer t.flush()
	}
	return f.profileOrSimulate(ctx, stdio)
}

// setImpliedOptions turns on each option that is implied by another option on the command line.
func (f *flags) setImpliedOptions() {
	f.o.Clock = time.Now()
	f.o.Now, f.o.Date = f.o.Clock, f.date
	if f.date != "" {
		// An invalid date is ignored, as in Pacemaker's crm_simulate.
		//nolint:gosmopolitan // the user enters dates in local time
		if at, err := iso8601.ParseTime(f.date, time.Local, f.o.Now); err == nil {
			f.o.Now = at
		}
	}
	f.o.Simulate = f.o.Simulate || f.inPlace || len(f.o.Failures) > 0
	f.o.Process = f.run || f.o.Simulate || f.o.Scores || f.o.Utilization || f.dot != "" || f.graph != ""
	f.o.Pending, f.o.Sanitized = true, !f.live
}

// profileOrSimulate either profiles the scheduler or runs the simulation, depending on the options.
func (f *flags) profileOrSimulate(ctx context.Context, stdio *cli.IO) error {
	if f.profile != "" {
		return f.profileDir(stdio)
	}
	if i := &f.o.Inject; i.Quorum != "" && !i.Any() {
		stdio.Errorf("crm_simulate: --quorum has no effect unless you also simulate another event, such as --watchdog or " +
			"--node-up\n")
	}
	root, err := f.read(ctx, stdio)
	if err != nil {
		return err
	}
	if f.live && f.inPlace && stdio.Env("CIB_shadow") != "" {
		f.inputFile = cibsource.File(stdio)
	}
	return f.simulate(root, func(line string) { stdio.Errorf("%s\n", line) })
}

// simulate runs the simulation on the CIB and writes the requested files.
func (f *flags) simulate(root *etree.Element, warn func(string)) error {
	if f.inPlace || f.output != "" || f.input != "" {
		f.original = document.Clone(root)
	}
	root, err := simulate.Prepare(root, warn)
	if err != nil {
		return exit.Silent(exit.Config)
	}
	if len(f.why) > 0 {
		return f.explain(root)
	}
	save := f.output
	switch {
	case !f.inPlace:
	case f.live && f.inputFile != "":
		save = f.inputFile
	case !f.live && f.file != "-":
		save = f.file
	}
	if err := writeCIB(save, f.withOriginalSchema(root)); err != nil {
		return exit.Errorf(codeOf(err), "crm_simulate: Could not create '%s': %s", save, errorText(err))
	}
	f.o.OnInput, f.o.OnResult = f.saveInput, f.saveResult
	rep, err := simulate.Simulate(root, f.o)
	if werr := writeCIB(save, f.withOriginalSchema(root)); err == nil && werr != nil {
		err = exit.Errorf(exit.IOErr, "crm_simulate: Could not write '%s': %s", save, errorText(werr))
	}
	switch {
	case err != nil:
		return simulationError(err)
	case !rep.Complete:
		return exit.Silent(exit.Error)
	}
	return nil
}
