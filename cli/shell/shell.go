// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/shell/prefs"
	"github.com/quorate/quorate/internal/nearest"
	"github.com/quorate/quorate/internal/quote"
)

// A handler runs a command with its arguments.
type handler = func(ctx context.Context, sh *shell, args []string) error

// A command is an entry in a level: either an action or a sublevel.
type command struct {
	name      string
	aliases   []string
	usage     string // the syntax of the arguments, in the notation of package synopsis
	short     string // a one-line description for the help
	ownParser bool   // whether run validates the arguments; otherwise they must match usage before run is called
	edits     bool   // whether the command changes the configuration of a configure session
	run       handler
	// The function level creates the sublevel that the command enters, such as configure. Each
	// command sets either level or run.
	level func() *level
}

// A level is a set of commands. It has two optional hooks, which run when the user enters
// and leaves the level.
type level struct {
	name     string
	short    string
	commands []command
	enter    func(*shell, context.Context) error
	leave    func(*shell, context.Context) error
}

// advertised returns the commands that the help and the completion list. It omits the commands that exist for crmsh's
// regression tests, whose names start with an underscore.
func (l *level) advertised() []command {
	return slices.DeleteFunc(slices.Clone(l.commands), func(c command) bool { return strings.HasPrefix(c.name, "_") })
}

// A shell holds the state of one run of crm.
type shell struct {
	io          *cli.IO
	find        func(name string) (cli.Tool, bool)
	levels      []*level // the stack of entered levels, starting with the top level
	force, deny bool     // answer every question with yes (force) or with no (deny)
	wait        bool
	interactive bool // a user is typing at the prompt
	oneShot     bool // the command was given on the command line
	quit        bool
	failed      bool
	ask         func(question string) string // nil if there is no user to answer
	session     *session                     // the configure level's session; nil outside that level

	prefs     prefs.Values     // the options in effect
	userPrefs prefs.Values     // the user's own options, which "options save" writes to crm.conf
	agents    *agentCache      // nil until first used
	undos     []*config.Config // the undo stack: for each commit, the change that reverts it; oldest first
	simulated *simulatedStatus // the cibstatus level's simulated status; nil until first used
	scratch   string           // the path of a temporary shadow copy to delete on exit
}

func (sh *shell) currentLevel() *level { return sh.levels[len(sh.levels)-1] }

func (sh *shell) info(format string, args ...any) {
	tagLines(sh.io.Stdout, "INFO", fmt.Sprintf(format, args...))
}

func (sh *shell) warn(format string, args ...any) {
	tagLines(sh.io.Stdout, "WARNING", fmt.Sprintf(format, args...))
}

// tagLines writes text with a tag at the start of every line, so that scripts can filter the lines.
func tagLines(w io.Writer, tag, text string) {
	for line := range strings.Lines(text) {
		fmt.Fprintf(w, "%s: %s\n", tag, quote.Line(strings.TrimRight(line, "\n")))
	}
}

// printError prints an error and marks the run as failed.
func (sh *shell) printError(err error) {
	sh.failed = true
	tagLines(sh.io.Stderr, "ERROR", err.Error())
}

// confirm asks a yes-or-no question. If there is no user to ask, the answer is no.
func (sh *shell) confirm(format string, args ...any) bool {
	question := fmt.Sprintf(format, args...)
	switch {
	case sh.force:
		sh.info("%s [YES]", question)
		return true
	case sh.deny || sh.ask == nil:
		return false
	}
	return strings.HasPrefix(strings.ToLower(sh.ask(question+" (y/n)? ")), "y")
}

// dispatch runs one command line. The line may start with level names, as in "configure show". The
// shell then enters those levels only for the duration of the command.
func (sh *shell) dispatch(ctx context.Context, list []string) error {
	if topic, ok := sh.asksForHelp(list); ok {
		// Handle a request for help before entering any level. Some levels need a running cluster, but help must work
		// without one.
		return help(ctx, sh, topic)
	}
	depth := len(sh.levels)
	for {
		c, err := sh.resolve(list[0])
		if err != nil {
			return sh.leaveLevels(ctx, depth, err)
		}
		list = list[1:]
		if c.level == nil {
			before := len(sh.levels)
			err := sh.runCommand(ctx, c, list)
			if len(sh.levels) != before { // a command such as "cd" changed the level on purpose, so stay there
				return err
			}
			return sh.leaveLevels(ctx, depth, err)
		}
		if err := sh.enter(ctx, c.level()); err != nil {
			return sh.leaveLevels(ctx, depth, err)
		}
		if len(list) == 0 {
			return nil
		}
	}
}

func (sh *shell) runCommand(ctx context.Context, c *command, args []string) (err error) {
	if !c.ownParser {
		if args, err = sh.checkArguments(c, args); err != nil {
			return err
		}
	}
	if c.edits {
		// Most editing commands make the next commit write to the cluster, even if they have changed nothing. The
		// command named "edit" does not. If the user closes the editor without a change, the user only wanted to read
		// the configuration.
		return sh.editSession(ctx, c.name != "edit", func() error { return c.run(ctx, sh, args) })
	}
	return c.run(ctx, sh, args)
}

func (sh *shell) enter(ctx context.Context, l *level) error {
	if l.enter != nil {
		if err := l.enter(sh, ctx); err != nil {
			return err
		}
	}
	sh.levels = append(sh.levels, l)
	return nil
}

// errStay is returned when the user decides not to leave a level, for example to keep editing
// uncommitted changes.
var errStay = errors.New("")

// leaveLevels exits from the shell's levels, innermost first, until the number of levels equals the argument
// depth. Exiting from a level normally commits that level's pending changes. If the argument err is not nil, the
// changes are discarded instead. If a commit fails in an interactive session, the shell stays in the level with
// the uncommitted changes.
func (sh *shell) leaveLevels(ctx context.Context, depth int, err error) error {
	for len(sh.levels) > depth {
		l := sh.currentLevel()
		if l.leave != nil && err == nil {
			if err = l.leave(sh, ctx); err != nil && sh.interactive {
				return err
			}
		}
		sh.levels = sh.levels[:len(sh.levels)-1]
		if l.leave != nil {
			sh.session = nil
		}
	}
	return err
}

// resolve finds a command by its name or alias, by a unique prefix, or by a unique subsequence of
// its letters.
func (sh *shell) resolve(word string) (*command, error) {
	here := sh.currentLevel()
	commands := slices.Concat(here.commands, globalCommands())
	same := func(a, b string) bool {
		return strings.EqualFold(strings.ReplaceAll(a, "_", "-"), strings.ReplaceAll(b, "_", "-"))
	}
	for i, c := range commands {
		if same(c.name, word) || slices.ContainsFunc(c.aliases, func(a string) bool { return same(a, word) }) {
			return &commands[i], nil
		}
	}
	commands = slices.Concat(here.advertised(), globalCommands())
	for _, fits := range []func(name, word string) bool{strings.HasPrefix, isAbbreviation} {
		var found []int
		for i, c := range commands {
			if word != "" && fits(c.name, strings.ToLower(word)) {
				found = append(found, i)
			}
		}
		if len(found) == 1 {
			if sh.interactive {
				sh.info("interpreting %q as the command %q", word, commands[found[0]].name)
			}
			return &commands[found[0]], nil
		}
	}
	var known, begun []string
	for _, c := range commands {
		known = append(known, c.name)
		if word != "" && strings.HasPrefix(c.name, word) {
			begun = append(begun, c.name)
		}
	}
	hint := nearest.Hint(word, known)
	if len(begun) > 1 {
		hint = "; did you mean " + joinWithOr(begun) + "?"
	}
	return nil, wordErrorf(word, "%s: No such command%s", sh.qualifiedName(words.Shown([]string{word})[0]), hint)
}

// isAbbreviation reports whether a typed word abbreviates a command name. The word must start with the
// name's first letter, and its other letters must appear in the name in the same order.
func isAbbreviation(name, word string) bool {
	if name[0] != word[0] {
		return false
	}
	for _, c := range word {
		_, rest, ok := strings.Cut(name, string(c))
		if !ok {
			return false
		}
		name = rest
	}
	return true
}

// runLine parses and runs one line of input.
func (sh *shell) runLine(ctx context.Context, text string) {
	if len(sh.levels) == 1 {
		text = strings.TrimPrefix(text, "crm ") // ignore a leading "crm", so that users can paste whole command lines
	}
	list, err := grammar.Split(text)
	switch {
	case err != nil:
		sh.printError(fmt.Errorf("syntax: %w", err))
	case len(list) > 0:
		sh.reportError(underlineBadWord(sh.dispatch(ctx, list), list))
	}
}

// reportError prints an error and marks the run as failed. An error without text comes from a tool that
// has already printed its own message.
func (sh *shell) reportError(err error) {
	if err == nil {
		return
	}
	sh.failed = sh.failed || !errors.Is(err, errStay)
	if err.Error() != "" {
		sh.printError(err)
	}
}

// call calls a typed function of another tool's package. The function prints the tool's output. If it returns an
// error, call prints the error in the tool's own form, and returns an error that carries only the exit code.
func (sh *shell) call(tool string, f func(*cli.IO) error) error {
	if sh.prefs.Get("debug") == "yes" {
		sh.io.Errorf(".EXT %s\n", tool)
	}
	io := ioForTool(sh.io, tool)
	return errorOfCode(cli.Report(io, f(io)))
}

// errorOfCode converts the exit code of a tool that has printed its own message.
func errorOfCode(code int) error {
	if code == 0 {
		return nil
	}
	return exit.Silent(exit.Code(code))
}

// callAndWait is like [shell.call], for a function that changes the cluster. If the shell's "wait" option is set, it
// then waits until the cluster is idle.
func (sh *shell) callAndWait(ctx context.Context, tool string, f func(*cli.IO) error) error {
	if err := sh.call(tool, f); err != nil {
		return err
	}
	return sh.waitIfRequested(ctx)
}

// capture is like [shell.call], but it returns the tool's output and error message instead of printing them.
func (sh *shell) capture(tool string, f func(*cli.IO) error) (string, error) {
	var output strings.Builder
	io := ioForTool(sh.io, tool)
	io.Stdout, io.Stderr = &output, &output
	err := errorOfCode(cli.Report(io, f(io)))
	return output.String(), err
}

// loadCIB reads the CIB in use.
func (sh *shell) loadCIB(ctx context.Context) (*etree.Element, error) {
	root, err := cibsource.Load(ctx, ioForTool(sh.io, "crm"))
	if err != nil {
		return nil, cibsource.Failed("cannot read the configuration", err)
	}
	return root, nil
}

// loadLatestCIB waits until the shell's CIB contains every write that the cluster has acknowledged, and then reads
// the CIB. Commands that change the CIB must read it with this function. In an outdated CIB, a necessary change
// could look unnecessary, and the command would then not send the change.
func (sh *shell) loadLatestCIB(ctx context.Context) (*etree.Element, error) {
	store, err := cibsource.Open(ioForTool(sh.io, "crm"))
	if err != nil {
		return nil, cibsource.Failed("cannot read the configuration", err)
	}
	defer func() { _ = store.Close() }()
	root, err := cibio.ReadLatest(ctx, store, "crm")
	if err != nil {
		return nil, cibsource.Failed("cannot read the configuration", err)
	}
	return root, nil
}

// ioForTool returns a copy of the given I/O environment in which the field Tool is set to the given name.
func ioForTool(io *cli.IO, tool string) *cli.IO {
	other := *io
	other.Tool = tool
	return &other
}
