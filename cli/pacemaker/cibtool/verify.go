// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/admin/check"
	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/advice"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/lrmd/classes"
)

// verifyFlags are the options of crm_verify.
type verifyFlags struct {
	live, pipe, quiet    bool
	file, text, save, as string
	verbose              int
	args                 []string
	schedule             func(*etree.Element) (errors, warnings []string)
}

func crmVerify(ctx context.Context, io *cli.IO, args []string, schedule func(*etree.Element) ([]string, []string)) int {
	f := verifyFlags{args: io.CommandLine("crm_verify", args), schedule: schedule}
	cmd := &cobra.Command{Use: "crm_verify", Short: "check a Pacemaker configuration for errors"}
	fs := cmd.Flags()
	fs.BoolVarP(&f.live, "live-check", "L", false, "Check the configuration used by the running cluster")
	fs.StringVarP(&f.file, "xml-file", "x", "", "Check the configuration in the named file")
	fs.BoolVarP(&f.pipe, "xml-pipe", "p", false, "Check the configuration piped in via stdin")
	fs.StringVarP(&f.text, "xml-text", "X", "", "Check the configuration in the supplied string")
	fs.StringVarP(&f.save, "save-xml", "S", "", "Save the verified XML to the named file (most useful with -L)")
	fs.CountVarP(&f.verbose, "verbose", "V", "Show more detail (may be given multiple times)")
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Do not print problems; only set the exit code")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), io) }
	output.Add(cmd, io, args, &f.as)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *verifyFlags) run(ctx context.Context, io *cli.IO) error {
	as := output.Format(f.as)
	messages, err := f.check(ctx, io)
	if as == output.XML {
		res := output.Result{Request: f.args, Code: exit.Of(err), Errors: messages}
		if err != nil {
			res.Errors = append(res.Errors, err.Error())
		}
		if werr := res.Write(io.Stdout); werr != nil {
			return werr
		}
		return withoutMessage(err)
	}
	if f.quiet {
		return withoutMessage(err)
	}
	for _, line := range messages {
		io.Errorf("%s\n", quote.Line(line))
	}
	return err
}

// readInput returns the XML to check.
func (f *verifyFlags) readInput(ctx context.Context, io *cli.IO) ([]byte, error) {
	var text []byte
	var err error
	name := ""
	switch {
	case f.live:
		store, err := cibsource.Open(io)
		if err != nil {
			return nil, exit.Errorf(cibsource.Code(err), "crm_verify: Couldn't query the live CIB: %s", errorText(err))
		}
		defer func() { _ = store.Close() }()
		root, err := cibio.Read(ctx, store)
		if err != nil {
			return nil, exit.Errorf(cibsource.Code(err), "crm_verify: Couldn't query the live CIB: %s", errorText(err))
		}
		return document.Format(root), nil
	case f.file != "":
		name = "file: " + f.file
		text, err = readFile(io, f.file)
	case f.text != "":
		return []byte(f.text), nil
	case f.pipe:
		name = "from STDIN."
		text, err = readAll(io.Stdin)
		if err == nil && len(text) == 0 {
			return nil, exit.Errorf(exit.Error, "crm_verify: Couldn't parse input from STDIN.")
		}
	default:
		return nil, exit.Errorf(exit.Error, "crm_verify: No configuration source specified.  Use --help for usage information.")
	}
	if err != nil {
		return nil, exit.Errorf(exit.Error, "crm_verify: Couldn't parse input %s", name)
	}
	return text, nil
}

// check returns the messages to print, and an error if the configuration is invalid.
func (f *verifyFlags) check(ctx context.Context, io *cli.IO) ([]string, error) {
	text, err := f.readInput(ctx, io)
	if err != nil {
		return nil, err
	}
	invalid := exit.Errorf(exit.Config, "crm_verify: Errors found during check: config not valid")
	root, lines, err := document.ParseLines(text)
	if err != nil {
		return []string{fmt.Sprintf("Entity: %v", err)}, invalid
	}
	if f.save != "" {
		if err := os.WriteFile(f.save, document.Format(root), 0o600); err != nil {
			return nil, exit.Errorf(exit.CantCreat, "crm_verify: Could not write %s: %w", f.save, err)
		}
	}
	found := check.All(f.checkerInput(ctx, io, root, lines))
	if faults := formatFindings(found, check.Schema); len(faults) > 0 {
		if !schema.Known(document.Get(root, "validate-with")) {
			faults = append(faults, f.likelyMistakes(found)...)
		}
		if f.verbose == 0 {
			return append(faults, "-V may provide more details"), invalid
		}
		return append(faults, "(main) \terror: CIB did not pass schema validation"), invalid
	}
	// Pacemaker's crm_verify accepts the settings that the notes are about, so the notes do not affect the exit code.
	problems, hints := formatFindings(found, check.SchedulerError, check.Reference), formatFindings(found, check.SchedulerWarning)
	notes := append(formatFindings(found, check.Option), f.likelyMistakes(found)...)
	messages := slices.Concat(problems, notes)
	if f.verbose > 0 {
		messages = append(messages, hints...)
	}
	switch {
	case len(problems) > 0:
		return messages, invalid
	case len(hints) > 0 && f.verbose > 0:
		return messages, exit.Errorf(exit.Config, "crm_verify: Warnings found during check: config may not be valid")
	case len(hints) > 0:
		return append(notes, "Warnings found during check: config may not be valid", "-V may provide more details"), withoutMessage(invalid)
	}
	return messages, nil
}

// forProgram reports whether crm_verify runs with -p, -VVV or XML output. Cluster shells such as crmsh use these
// options, and treat every line of output as a problem. They check the agents themselves.
func (f *verifyFlags) forProgram() bool {
	return f.pipe || f.verbose > 2 || f.as == string(output.XML)
}

func (f *verifyFlags) checkerInput(ctx context.Context, io *cli.IO, root *etree.Element, lines document.Lines) check.Input {
	in := check.Input{CIB: root, Lines: lines, Now: time.Now(), Schedule: f.schedule}
	if f.schedule == nil {
		in.Schedule = func(*etree.Element) (errors, warnings []string) { return nil, nil }
	}
	if !f.forProgram() && !f.quiet {
		in.Machine = check.NewMachine(ctx, classes.Local(io.Paths), os.Stat)
		in.Machine.Outside = !f.live && !isNode(root)
	}
	return in
}

// isNode reports whether this machine is a node in the configuration.
func isNode(root *etree.Element) bool {
	host, err := os.Hostname()
	if err != nil {
		return false
	}
	for n := range document.Children(document.Section(root, "nodes"), "node") {
		if strings.EqualFold(document.Get(n, "uname"), host) {
			return true
		}
	}
	return false
}

// likelyMistakes formats the findings about settings that are valid but probably unintended, sorted by line.
func (f *verifyFlags) likelyMistakes(found []check.Finding) []string {
	found = slices.DeleteFunc(slices.Clone(found), func(x check.Finding) bool { return x.Deliberate && f.forProgram() })
	slices.SortStableFunc(found, func(a, b check.Finding) int { return a.Line - b.Line })
	return formatFindings(found, check.Advice, check.Agent, check.Program)
}

// formatFindings returns a line of output for each finding of the given kinds.
func formatFindings(found []check.Finding, kinds ...check.Kind) []string {
	var lines []string
	for _, x := range found {
		if slices.Contains(kinds, x.Kind) {
			lines = append(lines, formatFinding(x))
		}
	}
	return lines
}

func formatFinding(x check.Finding) string {
	switch x.Kind {
	case check.Schema:
		return fmt.Sprintf("Entity: line %d: element %s: Relax-NG validity error : %s", max(1, x.Line), x.Fault.Element, x.Fault.Msg)
	case check.Reference:
		return "(verify) \terror: " + x.Fault.String()
	case check.SchedulerError:
		return "(verify) \terror: " + x.Text
	case check.SchedulerWarning:
		return "(verify) \twarning: " + x.Text
	case check.Option:
		return "(options) \tnotice: " + x.Text
	case check.Advice, check.Agent, check.Program:
	}
	return "(advice) \twarning: " + advice.Hint{Line: x.Line, Text: x.Text}.String()
}
