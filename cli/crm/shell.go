// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/cibsource"
	"github.com/quorate/quorate/cli/crm/config"
	"github.com/quorate/quorate/cli/crm/grammar"
	"github.com/quorate/quorate/cli/crm/prefs"
	"github.com/quorate/quorate/cli/crm/words"
	"github.com/quorate/quorate/cli/exit"
)

// A handler carries out a command with its arguments.
type handler = func(ctx context.Context, sh *shell, args []string) error

// A command is one thing that the shell can do at a level, or a level below it.
type command struct {
	name    string
	aliases []string
	usage   string // what stands behind the name, as package synopsis reads it
	short   string // one line for people
	checked bool   // only arguments that fit usage reach run
	run     handler
	// level makes the level that the command leads to, instead of run.
	level func() *level
}

// A level is a set of commands. Entering one may begin something that leaving it ends.
type level struct {
	name     string
	short    string
	commands []command
	enter    func(*shell, context.Context) error
	leave    func(*shell, context.Context) error
}

// A shell carries out commands.
type shell struct {
	io          *cli.IO
	find        func(name string) (cli.Tool, bool)
	levels      []*level // where it is, from the top
	force, deny bool     // all questions are answered with yes, or no
	wait        bool
	interactive bool // somebody types at the prompt
	single      bool // the command is that of the command line
	quit        bool
	failed      bool
	ask         func(question string) string // nil where nobody answers
	session     *session                     // of the configure level, nil outside

	prefs   prefs.Values     // the options in effect
	chosen  prefs.Values     // those to save: not the machine's, nor the command line's
	agents  *agentBook       // nil until one is asked for
	undos   []*config.Config // the ways back of the commits to the CIB in use, oldest first
	whatIf  *whatIf          // of the cibstatus level, nil until it is used
	scratch string           // the file of a shadow copy that ends with the shell
}

func (sh *shell) here() *level { return sh.levels[len(sh.levels)-1] }

func (sh *shell) info(format string, args ...any) {
	tagLines(sh.io.Stdout, "INFO", fmt.Sprintf(format, args...))
}

func (sh *shell) warn(format string, args ...any) {
	tagLines(sh.io.Stdout, "WARNING", fmt.Sprintf(format, args...))
}

// tagLines begins every line with a tag, so that scripts can filter them.
func tagLines(w io.Writer, tag, text string) {
	for line := range strings.Lines(text) {
		fmt.Fprintf(w, "%s: %s\n", tag, strings.TrimRight(line, "\n"))
	}
}

// complain prints an error, and remembers that there was one.
func (sh *shell) complain(err error) {
	sh.failed = true
	tagLines(sh.io.Stderr, "ERROR", err.Error())
}

// confirm asks a question. Nobody to answer it means no.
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

// do carries out the words of one command at the present level. Levels in front of it are
// entered and left again.
func (sh *shell) do(ctx context.Context, list []string) error {
	if topic, ok := sh.asksForHelp(list); ok { // it needs no cluster, so no level is entered
		return help(ctx, sh, topic)
	}
	depth := len(sh.levels)
	for {
		c, err := sh.resolve(list[0])
		if err != nil {
			return sh.back(ctx, depth, err)
		}
		list = list[1:]
		if c.level == nil {
			before := len(sh.levels)
			err := sh.carryOut(ctx, c, list)
			if len(sh.levels) != before { // it went elsewhere itself
				return err
			}
			return sh.back(ctx, depth, err)
		}
		if err := sh.enter(ctx, c.level()); err != nil {
			return sh.back(ctx, depth, err)
		}
		if len(list) == 0 {
			return nil
		}
	}
}

func (sh *shell) carryOut(ctx context.Context, c *command, args []string) (err error) {
	if c.checked {
		if args, err = sh.checkArguments(c, args); err != nil {
			return err
		}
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

// errStay has the shell stay at its level, where something is not finished.
var errStay = errors.New("")

// back leaves levels until only depth are left. After an error nothing is kept of what a
// level holds back, but who sits at a terminal stays with it.
func (sh *shell) back(ctx context.Context, depth int, err error) error {
	for len(sh.levels) > depth {
		l := sh.here()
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

// resolve finds a command by its name, a part that no other one begins with, or letters
// that only it has in this order.
func (sh *shell) resolve(word string) (*command, error) {
	here := sh.here()
	commands := slices.Concat(here.commands, everywhere())
	same := func(a, b string) bool {
		return strings.EqualFold(strings.ReplaceAll(a, "_", "-"), strings.ReplaceAll(b, "_", "-"))
	}
	for i, c := range commands {
		if same(c.name, word) || slices.ContainsFunc(c.aliases, func(a string) bool { return same(a, word) }) {
			return &commands[i], nil
		}
	}
	for _, fits := range []func(name, word string) bool{strings.HasPrefix, lettersOf} {
		var found []int
		for i, c := range commands {
			if word != "" && fits(c.name, strings.ToLower(word)) {
				found = append(found, i)
			}
		}
		if len(found) == 1 {
			if sh.interactive {
				sh.info("%q is accepted as %q", word, commands[found[0]].name)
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
	hint := didYouMean(word, known)
	if len(begun) > 1 {
		hint = "; did you mean " + eitherOf(begun) + "?"
	}
	return nil, atWord(word, "%s: No such command%s", sh.qualified(word), hint)
}

// lettersOf reports whether a name has the letters of a word in their order, beginning with
// the first.
func lettersOf(name, word string) bool {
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

// line carries out a line of text.
func (sh *shell) line(ctx context.Context, text string) {
	if len(sh.levels) == 1 {
		text = strings.TrimPrefix(text, "crm ") // as it is pasted from a tutorial
	}
	list, err := grammar.Split(text)
	switch {
	case err != nil:
		sh.complain(fmt.Errorf("syntax: %w", err))
	case len(list) > 0:
		sh.report(marked(sh.do(ctx, list), list))
	}
}

// report prints what went wrong. A tool that was called has said so itself.
func (sh *shell) report(err error) {
	if err == nil {
		return
	}
	sh.failed = sh.failed || !errors.Is(err, errStay)
	if err.Error() != "" {
		sh.complain(err)
	}
}

// tool runs another tool on behalf of the shell. What it has to say it says itself.
func (sh *shell) tool(ctx context.Context, name string, args ...string) error {
	t, ok := sh.find(name)
	if !ok {
		return fmt.Errorf("%s is not part of this program", name)
	}
	if sh.prefs.Get("debug") == "yes" {
		sh.io.Errorf(".EXT %s %s\n", name, words.Join(args))
	}
	if code := t.Run(ctx, as(sh.io, name), args); code != 0 {
		return exit.Silent(exit.Code(code))
	}
	return nil
}

// toolAndWait runs a tool that changes the cluster.
func (sh *shell) toolAndWait(ctx context.Context, name string, args ...string) error {
	if err := sh.tool(ctx, name, args...); err != nil {
		return err
	}
	return sh.await(ctx)
}

// silently runs a tool and returns what it says instead of printing it.
func (sh *shell) silently(ctx context.Context, name string, args ...string) (string, error) {
	var said strings.Builder
	quiet := &shell{io: as(sh.io, name), find: sh.find}
	quiet.io.Stdout, quiet.io.Stderr = &said, &said
	err := quiet.tool(ctx, name, args...)
	return said.String(), err
}

// present reads the CIB in use.
func (sh *shell) present(ctx context.Context) (*etree.Element, error) {
	root, err := cibsource.Load(ctx, as(sh.io, "crm"))
	if err != nil {
		return nil, cibsource.Failed("cannot read the configuration", err)
	}
	return root, nil
}

// as returns the IO under which another tool runs on behalf of crm.
func as(io *cli.IO, tool string) *cli.IO {
	other := *io
	other.Tool = tool
	return &other
}
