// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/advice"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cib/schema"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/formats"
	"github.com/quorate/quorate/cli/output"
	"github.com/quorate/quorate/internal/quote"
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
	cmd := &cobra.Command{Use: "crm_verify", Short: "check a Pacemaker configuration for errors", Args: cobra.ArbitraryArgs}
	fs := cmd.Flags()
	fs.BoolVarP(&f.live, "live-check", "L", false, "Check the configuration used by the running cluster")
	fs.StringVarP(&f.file, "xml-file", "x", "", "Check the configuration in the named file")
	fs.BoolVarP(&f.pipe, "xml-pipe", "p", false, "Check the configuration piped in via stdin")
	fs.StringVarP(&f.text, "xml-text", "X", "", "Check the configuration in the supplied string")
	fs.StringVarP(&f.save, "save-xml", "S", "", "Save the verified XML to the named file (most useful with -L)")
	fs.CountVarP(&f.verbose, "verbose", "V", "Show more detail (may be given multiple times)")
	fs.BoolVarP(&f.quiet, "quiet", "q", false, "Do not print problems; only set the exit code")
	fs.StringVar(&f.as, "output-as", "text", "Output format: text, xml")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return f.run(cmd.Context(), io) }
	output.ToFile(cmd, io)
	formats.Add(cmd, io, args)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *verifyFlags) run(ctx context.Context, io *cli.IO) error {
	as, err := output.ParseFormat(f.as, output.Text, output.XML)
	if err != nil {
		return exit.Errorf(exit.Error, "crm_verify: %w", err)
	}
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
		root, err := cibsource.Read(ctx, store)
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
	var messages []string
	faults := schema.Validate(root, lines)
	for _, ft := range faults {
		messages = append(messages,
			fmt.Sprintf("Entity: line %d: element %s: Relax-NG validity error : %s", max(1, ft.Line), ft.Element, ft.Msg))
	}
	if len(faults) > 0 {
		if !schema.Known(document.Get(root, "validate-with")) {
			messages = append(messages, f.likelyMistakes(ctx, io, root, lines)...)
		}
		if f.verbose == 0 {
			return append(messages, "-V may provide more details"), invalid
		}
		return append(messages, "(main) \terror: CIB did not pass schema validation"), invalid
	}
	problems, hints := f.semanticProblems(root, lines)
	notes := append(ineffectiveSettings(root, problems), f.likelyMistakes(ctx, io, root, lines)...)
	for _, e := range problems {
		messages = append(messages, "(verify) \terror: "+e)
	}
	messages = append(messages, notes...)
	if f.verbose > 0 {
		for _, h := range hints {
			messages = append(messages, "(verify) \twarning: "+h)
		}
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

// semanticProblems returns the problems that schema validation does not detect. They
// come from [schema.Advise] and the scheduler.
func (f *verifyFlags) semanticProblems(root *etree.Element, lines document.Lines) (problems, hints []string) {
	if f.schedule != nil {
		problems, hints = f.schedule(root)
	}
	for _, a := range schema.Advise(root, lines) {
		problems = append(problems, a.String())
	}
	return problems, hints
}

// likelyMistakes lists settings that are valid but probably unintended. Pacemaker's crm_verify accepts
// such settings, so they do not affect the exit code.
//
// If crm_verify runs with -p, -VVV or XML output, likelyMistakes omits the settings that could be deliberate. The
// reason is that cluster shells such as crmsh use these options, and treat every line of output as a problem.
func (f *verifyFlags) likelyMistakes(ctx context.Context, io *cli.IO, root *etree.Element, lines document.Lines) []string {
	hints := advice.Check(root, lines, time.Now())
	if f.pipe || f.verbose > 2 || f.as == string(output.XML) {
		hints = slices.DeleteFunc(hints, func(h advice.Hint) bool { return h.Chosen })
	} else {
		hints = append(hints, unknownAgents(ctx, io, root, lines)...)
	}
	slices.SortStableFunc(hints, func(a, b advice.Hint) int { return a.Line - b.Line })
	var notes []string
	for _, h := range hints {
		notes = append(notes, "(advice) \twarning: "+h.String())
	}
	return notes
}

// ineffectiveSettings returns a notice for each setting that will not have the expected effect. It
// skips settings that have already been reported as problems. The notices do not affect the exit code,
// because Pacemaker's crm_verify accepts such settings.
func ineffectiveSettings(root *etree.Element, problems []string) []string {
	var notes []string
	for _, p := range options.Problems(root, time.Now()) {
		if !slices.Contains(problems, p.Text) {
			notes = append(notes, "(options) \tnotice: "+p.Text)
		}
	}
	return notes
}
