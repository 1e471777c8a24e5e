// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

// Options configures the crm shell. It gives the shell access to the other tools in the quorate program.
type Options struct {
	// Find returns one of the program's tools by name. The shell uses it only to pass the user's own words to
	// "quorate cib log". It may be nil.
	Find func(name string) (cli.Tool, bool)
}

// Tools returns the crm shell.
func Tools(o Options) []cli.Tool {
	return []cli.Tool{{
		Name: "crm", Short: "the cluster shell: status, configuration, resources and nodes",
		Run: func(ctx context.Context, io *cli.IO, args []string) int { return run(ctx, io, o, args) },
	}}
}

const usage = `Usage: crm [OPTIONS] [LEVEL…] [COMMAND ARGUMENT…]

Without a command, crm reads commands from the terminal or from standard input.
crm help lists the commands; crm help COMMAND explains one.

Options:
  -f, --file FILE     read commands from FILE; - means standard input
  -F, --force         answer all questions with yes, and continue despite configuration errors
  -n, --no            answer all questions with no
  -w, --wait          after each change, wait until the cluster has applied it
  -c, --cib NAME      work on a shadow copy of the configuration
      --timeout TIME  fail if waiting takes longer than TIME
  -H, --history REPORT
                      make the history commands read from REPORT
  -D, --display STYLE set the output style: plain, color, color-always or uppercase
  -o, --opt NAME=VALUE
                      set an option for this run; 'crm help options' lists the options
  -d, --debug         print the tools that each command runs
      --version       print the release of crmsh that this shell is compatible with
  -h, --help          print this help
`

// A commandLine holds the parsed command line.
type commandLine struct {
	file, shadow, report   string
	help, version, compgen bool
	rest                   []string
}

// parseOptions parses the options that precede the first command word.
func (sh *shell) parseOptions(args []string) (commandLine, error) {
	var c commandLine
	flags := pflag.NewFlagSet("crm", pflag.ContinueOnError)
	flags.SetInterspersed(false)
	flags.SetOutput(io.Discard)
	flags.StringVarP(&c.file, "file", "f", "", "")
	flags.StringVarP(&c.shadow, "cib", "c", "", "")
	flags.BoolVarP(&sh.deny, "no", "n", false, "")
	flags.BoolVarP(&c.help, "help", "h", false, "")
	flags.BoolVar(&c.version, "version", false, "")
	flags.BoolVar(&c.compgen, "compgen", false, "")
	flags.StringVarP(&c.report, "history", "H", "", "")
	flags.Func("scriptdir", "", func(string) error {
		sh.io.Errorf("WARNING: --scriptdir has no effect: the scripts are built in\n")
		return nil
	})
	flags.StringP("profile", "X", "", "") // crmsh's Python profiler; accepted and ignored
	sets := func(name string) func(string) error {
		return func(text string) error {
			_, err := sh.setTemporaryOption(name, text)
			return err
		}
	}
	flags.BoolFuncP("force", "F", "", sets("force"))
	flags.BoolFuncP("wait", "w", "", sets("wait"))
	flags.BoolFuncP("debug", "d", "", sets("debug"))
	flags.BoolFuncP("regression-tests", "R", "", sets("debug"))
	flags.FuncP("display", "D", "", sets("output"))
	flags.Func("timeout", "", sets("wait-timeout"))
	flags.FuncP("opt", "o", "", func(text string) error {
		name, v, _ := strings.Cut(text, "=")
		// An unknown option causes a warning instead of an error, because scripts that were written for crmsh
		// might use options that this shell lacks.
		if _, err := optionNamed(name); err != nil {
			sh.io.Errorf("WARNING: %s\n", err)
			return nil
		}
		return sets(name)(v)
	})
	err := flags.Parse(args)
	c.rest = flags.Args()
	return c, err
}

// run is the entry point of crm.
func run(ctx context.Context, io *cli.IO, o Options, args []string) int {
	sh := &shell{io: io, find: o.Find, levels: []*level{topLevel()}}
	sh.readOptions()
	c, err := sh.parseOptions(args)
	switch {
	case err != nil:
		io.Errorf("%sERROR: %s\n", usage, err)
		return 2
	case c.help:
		io.Printf("%s", usage)
	case len(c.rest) > 0 && c.version, len(c.rest) > 1 && c.rest[0] == "version":
		io.Errorf("ERROR: version: expected no more arguments, not %s\n", c.rest[len(c.rest)-1])
		return 2
	case c.version:
		io.Printf("crm %s (Quorate)\n", crmshVersion)
	case slices.Equal(c.rest, []string{"version"}):
		io.Printf("crm (Quorate) %s\n", cli.Release)
	case c.compgen:
		sh.compgen(ctx, c.rest)
	default:
		return sh.runCommandLine(ctx, c)
	}
	return 0
}

// runCommandLine runs the command given on the command line or, if there is none, the commands read from the
// input.
func (sh *shell) runCommandLine(ctx context.Context, c commandLine) int {
	defer func() {
		if sh.scratch != "" {
			_ = os.Remove(sh.scratch)
		}
	}()
	if c.shadow != "" {
		sh.reportError(sh.useShadow(ctx, c.shadow))
	}
	if c.report != "" {
		sh.reportError(sh.dispatch(ctx, []string{"history", "source", c.report}))
	}
	command, err := sh.readArguments(c.rest)
	if err == nil && c.file != "" && !sh.namesLevel(command) {
		err = fmt.Errorf("give either --file %s or a command, not both", c.file)
	}
	sh.reportError(err)
	if sh.failed {
		return sh.code()
	}
	if len(command) > 0 {
		sh.oneShot = true
		if isTerminal(sh.io.Stdin) {
			sh.ask = func(question string) string { return sh.readAnswer(ctx, question) }
		}
		err := sh.dispatch(ctx, command)
		if errors.Is(err, errWouldChange) {
			return exitWouldChange
		}
		sh.reportError(underlineBadWord(err, command))
		if len(sh.levels) == 1 || sh.quit {
			return sh.code()
		}
		sh.oneShot, sh.ask = false, nil
	}
	return sh.runInput(ctx, c.file)
}

// namesLevel reports whether words lead from the top level to a level, as opposed to a command.
func (sh *shell) namesLevel(list []string) bool {
	walker := &shell{io: sh.io, levels: []*level{topLevel()}}
	for _, word := range list {
		c, err := walker.resolve(word)
		if err != nil || c.level == nil {
			return false
		}
		walker.levels = append(walker.levels, c.level())
	}
	return true
}

// runInput runs commands from a file, standard input or the terminal until the input ends.
func (sh *shell) runInput(ctx context.Context, file string) int {
	in := sh.io.Stdin
	switch {
	case file != "" && file != "-":
		f, err := os.Open(file)
		if err != nil {
			sh.io.Errorf("ERROR: %s: %s\n", file, exit.Reason(err))
			return 2
		}
		defer f.Close()
		in = f
	case file == "" && isTerminal(in):
		return sh.interact(ctx)
	}
	unclosed := 0 // the line of a command whose quotation is not closed
	for cmd, err := range words.Commands(in) {
		if err == nil && unclosed > 0 {
			err = fmt.Errorf("line %d: %w", unclosed, errOpenQuote)
		}
		if err != nil {
			sh.printError(err)
			return sh.code() // do not commit the changes of a script that was only partly read
		}
		failedBefore := sh.failed
		sh.failed = false
		sh.runTyped(ctx, cmd)
		if sh.failed && file != "" && file != "-" && cmd.Err() == nil {
			sh.printError(fmt.Errorf("the command in line %d of %s has failed", cmd.Line, file))
		}
		sh.failed = sh.failed || failedBefore
		if hasOpenQuote(cmd) {
			unclosed = cmd.Line
		}
		if sh.quit || ctx.Err() != nil {
			break
		}
	}
	sh.reportError(sh.leaveLevels(ctx, 1, nil))
	return sh.code()
}

// compgen prints completions for an external shell such as bash. The first argument is the cursor
// position in characters, and the rest is the command line.
func (sh *shell) compgen(ctx context.Context, args []string) {
	if len(args) < 2 {
		return
	}
	line := []rune(strings.Join(args[1:], " "))
	if at, err := strconv.Atoi(args[0]); err == nil && at >= 0 && at < len(line) {
		line = line[:at]
	}
	list, begun := splitPartialLine(string(line))
	c, err := sh.parseOptions(list[min(1, len(list)):]) // skip the word "crm"
	var found []string
	switch {
	case err != nil && slices.Contains([]string{"-c", "--cib"}, list[len(list)-1]):
		found = filterByPrefix(sh.shadows(), begun, nil)
	case err != nil:
		found = fileWords(begun)
	case len(c.rest) == 0 && strings.HasPrefix(begun, "-"):
		found = filterByPrefix(regexp.MustCompile(`--[a-z]+`).FindAllString(usage, -1), begun, nil)
	default:
		sh.setEnv("CIB_shadow", cmp.Or(c.shadow, sh.io.Env("CIB_shadow")))
		found = sh.complete(ctx, words.Join(c.rest)+" "+begun)
	}
	for _, w := range found {
		if !strings.Contains(w, " ") {
			sh.io.Printf("%s\n", w)
		}
	}
}

func (sh *shell) code() int {
	if sh.failed {
		return int(exit.Error)
	}
	return 0
}
