// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"cmp"
	"fmt"
	"io"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// A Report collects a tool's output in the format that the command line selects: lines of
// text, or elements in the XML result. The tool supplies its output in both formats, and
// the Report writes only the selected format.
type Report struct {
	tool    string
	args    []string
	request []string // the command line as the XML result repeats it
	as      string
	format  Format
	stdout  io.Writer
	stderr  io.Writer
	body    []*etree.Element
	errors  []string
	verbose int
}

// NewReport returns a Report for a tool that was called with the given arguments.
func NewReport(tool string, args []string) *Report { return &Report{tool: tool, args: args} }

// Declare adds --verbose and the output options to a command. See [Add].
func (r *Report) Declare(cmd *cobra.Command, sys *cli.IO) {
	Add(cmd, sys, r.args, &r.as).HandlesNone = true
	cmd.Flags().CountVarP(&r.verbose, "verbose", "V", "Show more detail")
}

// Verbose reports whether --verbose was given.
func (r *Report) Verbose() bool { return r.verbose > 0 }

// XML reports whether the output format is XML.
func (r *Report) XML() bool { return r.format == XML }

// Printf prints text if the output format is text.
func (r *Report) Printf(format string, args ...any) {
	if r.format == Text {
		fmt.Fprintf(r.stdout, format, args...)
	}
}

// Add adds elements to the XML result.
func (r *Report) Add(e ...*etree.Element) {
	if r.format == XML {
		r.body = append(r.body, e...)
	}
}

// Complain reports a problem, in the XML envelope or on standard error.
func (r *Report) Complain(format string, args ...any) {
	switch r.format {
	case XML:
		r.errors = append(r.errors, fmt.Sprintf(format, args...))
	case Text:
		fmt.Fprintf(r.stderr, format+"\n", args...)
	}
}

// Log writes a log line, such as the cause of an error. As in Pacemaker's tools, it goes to
// standard error in every output format.
func (r *Report) Log(level, format string, args ...any) {
	fmt.Fprintf(r.stderr, "%s \t%s: %s\n", r.tool, level, fmt.Sprintf(format, args...))
}

// Run calls work, which produces the tool's output, and then finishes the report. If work returns
// an error, that error sets the exit code. Any error message is reported last, prefixed with the
// tool's name.
func (r *Report) Run(sys *cli.IO, work func() error) error {
	r.stdout, r.stderr, r.request = sys.Stdout, sys.Stderr, sys.CommandLine(r.tool, r.args)
	r.format = cmp.Or(Format(r.as), Text)
	return r.finish(work())
}

func (r *Report) finish(err error) error {
	code := exit.Of(err)
	if err != nil && err.Error() != "" {
		r.Complain("%s: %s", r.tool, err)
	}
	if r.format == XML {
		res := Result{Request: r.request, Body: r.body, Code: code, Errors: r.errors}
		if werr := res.Write(r.stdout); werr != nil {
			return exit.Errorf(exit.IOErr, "%s: %w", r.tool, werr)
		}
	}
	if code == exit.OK {
		return nil
	}
	return exit.Silent(code)
}
