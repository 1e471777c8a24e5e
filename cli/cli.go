// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/argv"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/internal/release"
)

// These are the versions that the tools report. PacemakerVersion is the Pacemaker release that the tools are
// compatible with. Clients parse that version number to learn which flags and output to expect.
const (
	PacemakerVersion = "2.1.5"
	CorosyncVersion  = "3.1.7"
	FeatureSet       = "3.16.1"
	// Release is the version of Quorate.
	Release = release.Version
)

// A Tool is one of the commands that the quorate program provides, such as crm or cibadmin.
type Tool struct {
	Name  string
	Short string // one line, for the list of tools
	// Dir is the directory under /usr in which "make install" creates the tool's symbolic link. An
	// empty value selects the default directory for operator tools, and [NoLink] means that no link is
	// created.
	Dir string
	// The Computes flag is set if the tool runs long computations without checking its context. For
	// such a tool, a signal such as SIGINT terminates the process immediately.
	Computes bool
	// The Brief flag is set if the tool usually finishes within milliseconds on a live cluster. To start faster,
	// such a tool begins to run before it has a handler for SIGTERM and SIGINT. A signal can therefore kill the
	// tool at any point, so the tool must never leave a change half applied.
	Brief bool
	// Run runs the tool and returns its exit code. The arguments do not include the tool's name.
	Run func(ctx context.Context, io *IO, args []string) int
}

// NoLink is the value of [Tool.Dir] for a tool that is available only as a subcommand of
// quorate.
const NoLink = "-"

// An IO holds the streams, environment and paths of a tool. Tools use an IO instead of package
// os, so that tests and other tools can run them in-process.
type IO struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Env            func(string) string
	Paths          paths.Tree
	// Tool is the name under which the tool was invoked.
	Tool string
	// Program is the first word of the process's command line. It may be empty.
	Program string
	// Force is set if the user has asked to change the configuration even where a later merge could discard the change.
	Force bool
	// Objects returns the names of the cluster's objects of one kind, "node" or "resource", for
	// shell completion. It may be nil.
	Objects func(kind string) []string
}

// OS returns the IO of this process.
func OS(tool string) *IO {
	return &IO{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Env: os.Getenv,
		Paths: paths.Tree{Root: os.Getenv(paths.RootVariable)}, Tool: tool,
	}
}

// Socket returns the path of the named daemon's socket on the local node.
func (i *IO) Socket(name string) string { return i.Paths.Socket(name) }

// CommandLine returns a tool's command line as its XML output repeats it. If the process was started as that tool,
// the first word is the path that the caller used.
func (i *IO) CommandLine(tool string, args []string) []string {
	if filepath.Base(i.Program) == tool {
		tool = i.Program
	}
	return append([]string{tool}, args...)
}

// Printf writes to standard output.
func (i *IO) Printf(format string, args ...any) { fmt.Fprintf(i.Stdout, format, args...) }

// Errorf writes to standard error.
func (i *IO) Errorf(format string, args ...any) { fmt.Fprintf(i.Stderr, format, args...) }

// Execute parses args, runs the command and returns its exit code. It adds --help (-?) and
// --version (-$) unless the command defines them, and refuses operands unless the command's Use names some. If the
// command's RunE returns an error, Execute prints it to standard error and derives the exit code with [exit.Of].
func Execute(ctx context.Context, io *IO, cmd *cobra.Command, args []string) int {
	prepare(io, cmd)
	if len(args) == 1 && args[0] == manFlag {
		printMan(io.Stdout, cmd)
		return int(exit.OK)
	}
	if len(args) == 3 && args[0] == completeFlag {
		complete(io, cmd.Flags(), args[1], args[2])
		return int(exit.OK)
	}
	args, err := argv.Rewrite(cmd.Flags(), args)
	if err != nil {
		return Report(io, cmd.FlagErrorFunc()(cmd, err))
	}
	cmd.SetArgs(args)
	return Report(io, cmd.ExecuteContext(ctx))
}

// Report prints an error to standard error and returns the corresponding exit code.
func Report(io *IO, err error) int {
	if err == nil {
		return int(exit.OK)
	}
	if msg := err.Error(); msg != "" {
		io.Errorf("%s\n", msg)
	}
	return int(exit.Of(err))
}

func prepare(io *IO, cmd *cobra.Command) {
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.CompletionOptions.DisableDefaultCmd = true
	cmd.DisableSuggestions = true
	cmd.SetIn(io.Stdin)
	cmd.SetOut(io.Stdout)
	cmd.SetErr(io.Stderr)
	fs := cmd.Flags()
	fs.SortFlags = false
	if fs.Lookup("help") == nil {
		fs.BoolP("help", unusedShorthand(fs, "?", "h"), false, "Show help options")
	}
	if fs.Lookup("version") == nil {
		fs.BoolP("version", unusedShorthand(fs, "$"), false, "Display software version and exit")
	}
	report := cmd.FlagErrorFunc() // returns the error unchanged, unless the tool has its own way to report it
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error {
		return report(cmd, exit.Errorf(argv.UsageCode(cmd), "%s: %s%s", cmd.Name(), flagErrorText(err), suggestFlag(fs, err)))
	})
	if operands(cmd) == "" {
		cmd.Args = refuseOperands(io)
	}
	cmd.SetHelpFunc(func(*cobra.Command, []string) { printHelp(io, cmd) })
	if run := cmd.RunE; run != nil {
		cmd.RunE = func(c *cobra.Command, args []string) error {
			if on, _ := fs.GetBool("version"); on {
				if len(args) > 0 {
					return c.FlagErrorFunc()(c, StrayWord(args[0]))
				}
				PrintVersion(io)
				return nil
			}
			return run(c, args)
		}
	}
}

// unusedShorthand returns the first of the given letters that is not already the short name of a flag. It returns
// "" if all of the letters are taken.
func unusedShorthand(fs *pflag.FlagSet, letters ...string) string {
	for _, l := range letters {
		if fs.ShorthandLookup(l) == nil {
			return l
		}
	}
	return ""
}

// PrintVersion prints the version block of the tools.
func PrintVersion(io *IO) {
	io.Printf("Pacemaker %s\nWritten by the Quorate authors (%s)\n", PacemakerVersion, Build())
}

// flagErrorText formats a flag parsing error in the words of Pacemaker's tools.
func flagErrorText(err error) string {
	var unknown *pflag.NotExistError
	var missing *pflag.ValueRequiredError
	var invalid *pflag.InvalidValueError
	switch {
	case errors.As(err, &unknown):
		return "Unknown option " + formatFlagName(unknown.GetSpecifiedName(), unknown.GetSpecifiedShortnames())
	case errors.As(err, &missing):
		return "Missing argument for " + formatFlagName(missing.GetSpecifiedName(), missing.GetSpecifiedShortnames())
	case errors.As(err, &invalid) && invalid.GetFlag().Value.Type() == "int":
		f := invalid.GetFlag()
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand
		}
		return fmt.Sprintf("Cannot parse integer value “%s” for %s", invalid.GetValue(), name)
	}
	return err.Error()
}

// suggestFlag returns a line that suggests the option most similar to an unknown one, or "" if no
// option is similar.
func suggestFlag(fs *pflag.FlagSet, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok || unknown.GetSpecifiedShortnames() != "" {
		return ""
	}
	var names []string
	fs.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	if name := nearest.Word(unknown.GetSpecifiedName(), names); name != "" {
		return "\nDid you mean --" + name + "?"
	}
	return ""
}

func formatFlagName(name, shorts string) string {
	if shorts == "" {
		return "--" + name
	}
	return "-" + name
}

func printHelp(io *IO, cmd *cobra.Command) {
	io.Printf("Usage:\n  %s [OPTION…]%s\n\n", cmd.Name(), operands(cmd))
	if cmd.Short != "" {
		io.Printf("%s - %s\n\n", cmd.Name(), cmd.Short)
	}
	if cmd.Long != "" {
		io.Printf("%s\n\n", cmd.Long)
	}
	io.Printf("Options:\n%s", optionList(cmd.Flags()))
}

// optionList returns the options for a tool's help. It shows a switch by its bare name, which is what scripts search for.
// The library would append "[=true|false]".
func optionList(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.NoOptDefVal == "\x00" { // This marks a missing optional value, and must not be printed.
			plain.NoOptDefVal = ""
		}
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // This hides the method by which the library recognizes a switch.
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsages()
}

func operands(cmd *cobra.Command) string {
	if len(cmd.Use) > len(cmd.Name()) {
		return cmd.Use[len(cmd.Name()):]
	}
	return ""
}
