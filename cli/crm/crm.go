// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"cmp"
	"context"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/crm/words"
	"github.com/quorate/quorate/cli/exit"
)

// Options are what the shell takes from the program that it is part of.
type Options struct {
	// Find returns one of the program's tools. Most commands are carried out by them, so
	// that both answer alike.
	Find func(name string) (cli.Tool, bool)
}

// Tools lists the tools of this package.
func Tools(o Options) []cli.Tool {
	return []cli.Tool{{
		Name: "crm", Short: "the cluster's shell: status, configuration, resources and nodes",
		Run: func(ctx context.Context, io *cli.IO, args []string) int { return run(ctx, io, o, args) },
	}}
}

const usage = `Usage: crm [OPTIONS] [LEVEL…] [COMMAND ARGUMENT…]

Without a command, crm reads commands from the terminal or from standard input.
crm help lists the commands; crm help COMMAND explains one.

Options:
  -f, --file FILE     read commands from FILE, - is standard input
  -F, --force         answer all questions with yes, and go on despite errors of the configuration
  -n, --no            answer all questions with no
  -w, --wait          after each change, wait until the cluster has done it
  -c, --cib NAME      work on a shadow copy of the configuration
      --timeout TIME  wait no longer than this, then fail
  -H, --history REPORT
                      have the history level look at a report
  -D, --display STYLE plain, color, color-always or uppercase
  -o, --opt NAME=VALUE
                      set an option for this run; crm help options lists them
  -d, --debug         name the tools that commands call
      --version       print the version
  -h, --help          print this
`

// call is what the command line asks for.
type call struct {
	file, shadow, report   string
	help, version, compgen bool
	rest                   []string
}

// options reads the options before the first word.
func (sh *shell) options(args []string) (call, error) {
	var c call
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
	flags.StringP("profile", "X", "", "") // of crmsh's Python
	sets := func(name string) func(string) error {
		return func(text string) error {
			_, err := sh.prefer(name, text)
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
		if _, err := optionNamed(name); err != nil { // it may be one of crmsh's many
			sh.io.Errorf("WARNING: %s\n", err)
			return nil
		}
		return sets(name)(v)
	})
	err := flags.Parse(args)
	c.rest = flags.Args()
	return c, err
}

// run is crm.
func run(ctx context.Context, io *cli.IO, o Options, args []string) int {
	sh := &shell{io: io, find: o.Find, levels: []*level{top()}}
	sh.readOptions()
	c, err := sh.options(args)
	switch {
	case err != nil:
		io.Errorf("%sERROR: %s\n", usage, err)
		return 2
	case c.help:
		io.Printf("%s", usage)
	case c.version, argument(c.rest, 0) == "version":
		io.Printf("crm (Quorate) %s\n", cli.Release)
	case c.compgen:
		sh.compgen(ctx, c.rest)
	default:
		return sh.serve(ctx, c)
	}
	return 0
}

// serve carries out the command of the command line, or those that are read.
func (sh *shell) serve(ctx context.Context, c call) int {
	defer func() {
		if sh.scratch != "" {
			_ = os.Remove(sh.scratch)
		}
	}()
	if c.shadow != "" {
		sh.report(sh.useShadow(ctx, c.shadow))
	}
	if c.report != "" {
		sh.report(sh.do(ctx, []string{"history", "source", c.report}))
	}
	if sh.failed {
		return sh.code()
	}
	if len(c.rest) > 0 {
		if sh.single = true; isTerminal(sh.io.Stdin) {
			sh.ask = func(question string) string { return sh.readAnswer(ctx, question) }
		}
		sh.report(marked(sh.do(ctx, c.rest), c.rest))
		if len(sh.levels) == 1 || sh.quit {
			return sh.code()
		}
		sh.single, sh.ask = false, nil
	}
	return sh.read(ctx, c.file)
}

// read takes commands from a file, standard input or the terminal until it ends.
func (sh *shell) read(ctx context.Context, file string) int {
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
		return sh.talk(ctx)
	}
	for cmd, err := range words.Commands(in) {
		if err != nil {
			sh.complain(err)
			return sh.code() // half a script is not committed
		}
		if sh.line(ctx, cmd.Text); sh.quit || ctx.Err() != nil {
			break
		}
	}
	sh.report(sh.back(ctx, 1, nil))
	return sh.code()
}

// compgen prints the words that the one before a place in a line may become, for the
// completion of other shells. The place counts characters.
func (sh *shell) compgen(ctx context.Context, args []string) {
	if len(args) < 2 {
		return
	}
	line := []rune(strings.Join(args[1:], " "))
	if at, err := strconv.Atoi(args[0]); err == nil && at >= 0 && at < len(line) {
		line = line[:at]
	}
	list, begun := typedSoFar(string(line))
	c, err := sh.options(list[min(1, len(list)):]) // without crm
	var found []string
	switch {
	case err != nil && slices.Contains([]string{"-c", "--cib"}, list[len(list)-1]):
		found = fitting(sh.shadows(), begun, nil)
	case err != nil:
		found = fileWords(begun)
	case len(c.rest) == 0 && strings.HasPrefix(begun, "-"):
		found = fitting(regexp.MustCompile(`--[a-z]+`).FindAllString(usage, -1), begun, nil)
	default:
		sh.environment("CIB_shadow", cmp.Or(c.shadow, sh.io.Env("CIB_shadow")))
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
