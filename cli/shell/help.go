// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/options"
)

import _ "embed"

// helpText holds the help topics and the detailed help of commands. A line "== Name: summary"
// starts a topic, and a line "== level.command" starts the help of a command.
//
//go:embed help.txt
var helpText string

// A helpPage is the help for one topic or command, parsed from helpText.
type helpPage struct{ name, summary, text string }

func helpPages() []helpPage {
	var out []helpPage
	for _, part := range strings.Split(helpText, "\n== ")[1:] {
		head, text, _ := strings.Cut(part, "\n")
		name, summary, _ := strings.Cut(head, ": ")
		out = append(out, helpPage{name, summary, strings.TrimRight(text, "\n") + "\n"})
	}
	return out
}

func helpPageOf(name string) string {
	for _, p := range helpPages() {
		if strings.EqualFold(p.name, name) {
			return p.text
		}
	}
	return ""
}

func topicNames() []string {
	out := []string{"topics"}
	for _, p := range helpPages() {
		if p.summary != "" {
			out = append(out, p.name)
		}
	}
	return out
}

// findCommand looks up the command in a line such as "configure show web". It returns a copy of the shell, the
// command, and the command's arguments. In the copy, the current level is the command's level ("configure" in the
// example). The original shell is not changed. If the line contains only level names, the returned command is nil.
func (sh *shell) findCommand(list []string) (there *shell, c *command, args []string, err error) {
	there = &shell{io: sh.io, levels: slices.Clone(sh.levels), session: sh.session, prefs: sh.prefs, agents: sh.cachedAgents()}
	for i, w := range list {
		if c, err = there.resolve(w); err != nil || c.level == nil {
			return there, c, list[i+1:], err
		}
		there.levels = append(there.levels, c.level())
	}
	return there, nil, nil, nil
}

// asksForHelp reports whether a command line is a request for help, and returns the topic.
func (sh *shell) asksForHelp(list []string) ([]string, bool) {
	_, c, args, _ := sh.findCommand(list)
	if c == nil {
		return nil, false
	}
	before := list[:len(list)-len(args)]
	if c.name == "help" {
		return slices.Concat(before[:len(before)-1], args), true
	}
	return before, slices.Contains(args, "--help") || slices.Equal(args, []string{"-h"})
}

func help(ctx context.Context, sh *shell, args []string) error {
	text, err := sh.helpFor(args)
	sh.printPaged(ctx, text)
	return err
}

func (sh *shell) helpFor(args []string) (string, error) {
	there, c, rest, err := sh.findCommand(args)
	last := argument(args, max(0, len(args)-1))
	exact := err == nil && (c == nil && there.currentLevel().name == last || c != nil && (c.name == last || len(rest) > 0))
	switch {
	case strings.EqualFold(last, "topics"):
		return listTopics(), nil
	case !exact && helpPageOf(last) != "":
		return helpPageOf(last), nil
	case err != nil:
		if text := helpFromOtherLevels(args); text != "" {
			return text, nil
		}
		return "", fmt.Errorf("%w\nuse 'help' to list the commands, or 'help topics' to list other topics", err)
	case c == nil:
		return listLevel(there.currentLevel()), nil
	case c.name == "property" && len(rest) > 0 && helpOnOption(last) != "":
		return helpOnOption(last), nil
	}
	return helpOn(there.currentLevel(), c), nil
}

// helpFromOtherLevels returns the help for a name that is not a command of the current level. It searches the
// commands of all levels, and then the cluster options.
func helpFromOtherLevels(args []string) string {
	var found []string
	for _, above := range topLevel().commands {
		if above.level == nil {
			if above.name == args[0] {
				return helpOn(topLevel(), &above)
			}
			continue
		}
		l := above.level()
		if len(args) == 1 && above.name == args[0] {
			return listLevel(l)
		}
		for _, c := range l.commands {
			if c.level == nil && (len(args) == 1 || above.name == args[0]) &&
				slices.Contains(append([]string{c.name}, c.aliases...), args[len(args)-1]) {
				found = append(found, l.name+" "+helpOn(l, &c))
			}
		}
	}
	return cmp.Or(strings.Join(found, "\n"), helpOnOption(args[len(args)-1]))
}

func helpOnOption(name string) string {
	optionKinds := []options.Kind{
		options.OfCluster, options.OfPrimitive, options.OfCollection, options.OfOperation,
		options.OfDevice,
	}
	for _, kind := range optionKinds {
		if o, ok := options.Lookup(kind, name); ok && !o.Generated {
			return fmt.Sprintf("%s (%s): %s\n", name, typeAndDefault(asParameters([]*options.Option{o})[0]), o.Text)
		}
	}
	return ""
}

func listTopics() string {
	var b strings.Builder
	for _, p := range helpPages() {
		if p.summary != "" {
			fmt.Fprintf(&b, "  %-18s %s\n", p.name, p.summary)
		}
	}
	return b.String()
}

func listLevel(l *level) string {
	var b strings.Builder
	if l.short != "" {
		fmt.Fprintf(&b, "%s: %s\n\n", l.name, l.short)
	}
	for _, list := range [][]command{l.advertised(), globalCommands()} {
		for _, c := range list {
			fmt.Fprintf(&b, "  %-18s %s\n", c.name, c.short)
		}
		b.WriteString("\n")
	}
	return b.String() + "Use 'help COMMAND' for a command, 'help NAME' for a property or meta attribute, and 'help " +
		"topics' for other topics.\n"
}

func helpOn(l *level, c *command) string {
	text := c.name + ": " + c.short + "\n\nUsage:\n  " + strings.TrimSpace(c.name+" "+c.usage) + "\n"
	if more := helpPageOf(l.name + "." + c.name); more != "" {
		text += "\n" + more
	}
	if len(c.aliases) > 0 {
		text += "\nAliases: " + strings.Join(c.aliases, ", ") + "\n"
	}
	return text
}
