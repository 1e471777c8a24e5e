// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// A Kind is the format of one tool's JSON output.
type Kind struct {
	name string // the kind in the envelope, which is also the name of its page in docs/operations/json
	root string // the name of the outermost object
}

// Status is the kind of the cluster status.
var Status = Kind{"status", "status"}

var versionKind = Kind{"version", "version"}

// kinds lists the tools that have JSON output.
var kinds = map[string]Kind{
	"crm_mon":       Status,
	"crm_resource":  {"resource", "resource_query"},
	"crm_simulate":  {"simulation", "simulation"},
	"stonith_admin": {"fencing", "fencing"},
}

// Write writes a tool's result as JSON.
func (k Kind) Write(w io.Writer, res Result) error {
	root := res.Element()
	return WriteJSON(w, k.name, append(convertObject(root, commonFields), convertObject(root, fieldsOf(k.root))...))
}

// Fail writes an error as JSON. It returns an error that has the same exit code and no message.
func (k Kind) Fail(w io.Writer, request []string, err error) error {
	return k.finish(w, Result{Request: request}, err)
}

// finish writes a result, after adding the error with which the tool has ended.
func (k Kind) finish(w io.Writer, res Result, err error) error {
	res.Code = exit.Of(err)
	if err != nil {
		res.Errors = append(res.Errors, lines(err.Error())...)
	}
	if err := k.Write(w, res); err != nil {
		return exit.Errorf(exit.IOErr, "cannot write the output: %w", err)
	}
	if err != nil {
		return exit.Silent(res.Code)
	}
	return nil
}

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

// A resultTaker replaces standard output while a tool runs. It takes the tool's result before that is formatted as XML.
// Any other text goes to the embedded writer, so that it cannot corrupt the JSON document.
type resultTaker struct {
	io.Writer

	result Result
}

// TakeResult is called by [Result.Write].
func (t *resultTaker) TakeResult(res Result) { t.result = res }

// run runs a command in XML mode, and writes its result as JSON to the destination that --output-to names.
func (k Kind) run(cmd *cobra.Command, sys *cli.IO, request []string, run func() error) error {
	_ = cmd.Flags().Set("output-as", string(XML)) // Setting a string cannot fail.
	hasRun := false
	err := redirect(cmd, sys, func() error {
		hasRun = true
		return k.convert(sys, request, run)
	})
	if !hasRun {
		return k.Fail(sys.Stdout, request, err)
	}
	return err
}

func (k Kind) convert(sys *cli.IO, request []string, run func() error) error {
	taker := &resultTaker{Writer: sys.Stderr, result: Result{Request: request}}
	var printed strings.Builder
	stdout, stderr := sys.Stdout, sys.Stderr
	sys.Stdout, sys.Stderr = taker, io.MultiWriter(stderr, &printed)
	err := run()
	sys.Stdout, sys.Stderr = stdout, stderr
	if err != nil && err.Error() == "" && len(taker.result.Errors) == 0 {
		taker.result.Errors = lines(printed.String()) // The tool has explained its failure only on standard error.
	}
	return k.finish(stdout, taker.result, err)
}

// declare lists JSON in the command's help, and reports errors in the command line as JSON if it asks for that format.
func (k Kind) declare(cmd *cobra.Command, sys *cli.IO, args []string) {
	format := cmd.Flags().Lookup("output-as")
	format.Usage += ", json"
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		if !asksForJSON(cmd.Flags(), args) {
			return err
		}
		return k.Fail(sys.Stdout, sys.CommandLine(cmd.Name(), args), err)
	})
}

// asksForJSON reports whether an invalid command line selects JSON. The real parser stops at the first error, so it
// may not have reached --output-as.
func asksForJSON(declared *pflag.FlagSet, args []string) bool {
	format := declared.Lookup("output-as")
	value, short := "", "-"+cmp.Or(format.Shorthand, "-output-as=")
	for i, arg := range args {
		long, isLong := strings.CutPrefix(arg, "--output-as=")
		attached, isShort := strings.CutPrefix(arg, short)
		switch {
		case (arg == "--output-as" || arg == short) && i+1 < len(args):
			value = args[i+1]
		case isLong:
			value = long
		case isShort:
			value = attached
		}
	}
	return value == string(JSON)
}
