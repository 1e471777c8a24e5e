// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/admin/words"
)

// reportFindings prints the findings about a command's text, and reports whether the command may be run.
func (sh *shell) reportFindings(list []words.Finding) (ok bool) {
	ok = true
	for _, f := range list {
		if f.Fatal {
			sh.printError(f)
			ok = false
		} else {
			tagLines(sh.io.Stderr, "WARNING", f.Error())
		}
	}
	return ok
}

// runTyped runs a command that was typed at the prompt or read from a script.
func (sh *shell) runTyped(ctx context.Context, cmd words.Command) {
	if !sh.reportFindings(cmd.Findings) {
		return
	}
	if rest, ok := strings.CutPrefix(cmd.Text, "crm "); ok && len(sh.levels) > 1 {
		sh.runWholeCommand(ctx, strings.TrimSpace(rest))
		return
	}
	sh.runLine(ctx, cmd.Text)
}

// runWholeCommand runs a command that names its level, although the shell is already in a level. The uncommitted
// changes of a configure session are kept.
func (sh *shell) runWholeCommand(ctx context.Context, text string) {
	if rest, ok := strings.CutPrefix(text, strings.Join(sh.levelNames(), " ")+" "); ok {
		sh.runLine(ctx, rest)
		return
	}
	// Other levels can replace the session or the CIB that it is based on.
	if name, _, _ := strings.Cut(text, " "); !slices.Contains([]string{"resource", "node", "status"}, name) {
		sh.printError(fmt.Errorf("%s: to run 'crm %s', first leave this level with 'cd /'", sh.qualifiedName("crm"), name))
		return
	}
	levels, session := sh.levels, sh.session
	sh.levels, sh.session = []*level{levels[0]}, nil
	sh.runLine(ctx, text)
	sh.levels, sh.session = levels, session
}

// errOpenQuote ends a script. The lines after an unclosed quotation might be the rest of a value that contains line
// breaks, and whoever chose that value must not be able to run commands.
var errOpenQuote = errors.New("the following lines might belong to the quoted value, so they were not run " +
	"and the pending changes were dropped")

// hasOpenQuote reports whether a command ends inside a quotation.
func hasOpenQuote(cmd words.Command) bool {
	_, err := grammar.Split(cmd.Text)
	return errors.Is(err, words.ErrQuote)
}

// guardLevelCommand wraps the handler of a definition whose keyword is also the name of a level. It refuses a line such
// as "resource stop web", which would otherwise define a primitive named stop.
func guardLevelCommand(other func() *level, instead string, define handler) handler {
	return func(ctx context.Context, sh *shell, args []string) error {
		l, name := other(), argument(args, 0)
		isCommand := slices.ContainsFunc(l.commands, func(c command) bool { return c.name == name || slices.Contains(c.aliases, name) })
		isDefinition := slices.Contains(sh.session.conf.Context().Nodes, name) && l.name == "node" ||
			strings.ContainsAny(argument(args, 1), ":=") || slices.Contains([]string{"attributes", "utilization"}, argument(args, 1))
		if !isCommand || isDefinition {
			return define(ctx, sh, args)
		}
		return fmt.Errorf("syntax in %s: in this level, '%[1]s' starts a definition, and '%s' would be the name of the new object\n"+
			"to run the command, type: crm %[1]s %[3]s\nto define the object, start with: %s",
			l.name, name, words.Join(words.Shown(args)), fmt.Sprintf(instead, name))
	}
}
