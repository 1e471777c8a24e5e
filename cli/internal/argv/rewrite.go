// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package argv

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// helpGroups lists the groups of options in Pacemaker's tools, which print the help for one group with --help-GROUP.
// Our tools print their whole help.
var helpGroups = []string{
	"additional", "advanced", "all", "artifact", "command", "commands", "data", "definition", "deprecated", "display",
	"fence", "locations", "modes", "modifiers", "operation", "operations", "output", "queries", "required", "selections",
	"source", "synthetic", "xml",
}

// A rewriter holds the progress of [Rewrite].
type rewriter struct {
	fs      *pflag.FlagSet
	in, out []string // the words that are still to be read, and the result so far
}

// Rewrite converts a command line for pflag. It splits groups of short options, attaches optional values and expands
// abbreviations. It never changes the value of an option, even if the value looks like an option. If an option asks for
// help, the words after it are dropped. The only error is an ambiguous abbreviation.
func Rewrite(fs *pflag.FlagSet, args []string) ([]string, error) {
	r := &rewriter{fs: fs, in: args, out: make([]string, 0, len(args))}
	for len(r.in) > 0 {
		word := r.take()
		switch {
		case word == "--":
			return append(append(r.out, word), r.in...), nil
		case strings.HasPrefix(word, "--"):
			if err := r.long(word[2:]); err != nil {
				return nil, err
			}
		case len(word) > 1 && word[0] == '-':
			r.group(word[1:])
		default:
			r.out = append(r.out, word)
		}
	}
	return r.out, nil
}

func (r *rewriter) take() string {
	word := r.in[0]
	r.in = r.in[1:]
	return word
}

func (r *rewriter) help() {
	r.out, r.in = append(r.out, "--help"), nil
}

// long handles a long option. The argument lacks the leading hyphens.
func (r *rewriter) long(word string) error {
	given, value, hasValue := strings.Cut(word, "=")
	name, err := r.expand(given)
	if err != nil {
		return err
	}
	group, isGroup := strings.CutPrefix(name, "help-")
	switch {
	case hasValue:
		r.out = append(r.out, "--"+name+"="+value)
	case name == "help" || isGroup && slices.Contains(helpGroups, group):
		r.help()
	default:
		r.option(r.fs.Lookup(name), "--"+name)
	}
	return nil
}

// expand returns the full name of an abbreviated option. It returns any other name unchanged.
func (r *rewriter) expand(given string) (string, error) {
	if given == "" || r.fs.Lookup(given) != nil {
		return given, nil
	}
	var names []string
	r.fs.VisitAll(func(f *pflag.Flag) {
		if isMarked(f, abbreviateKey) {
			names = append(names, f.Name)
		}
	})
	if len(names) > 0 {
		names = append(names, "help", "version") // Every tool has these, but they are declared last.
	}
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return !strings.HasPrefix(name, given) })
	switch len(names) {
	case 0:
		return given, nil
	case 1:
		return names[0], nil
	}
	return "", fmt.Errorf("option --%s is ambiguous; use one of --%s", given, strings.Join(names, ", --"))
}

// group handles one or more short options. The first option that can take a value takes the rest of the group.
func (r *rewriter) group(letters string) {
	for letters != "" {
		letter, rest := letters[:1], letters[1:]
		f := r.fs.ShorthandLookup(letter)
		switch {
		case f == nil && (letter == "h" || letter == "?"), f != nil && f.Name == "help":
			r.help()
		case rest == "":
			r.option(f, "-"+letter)
		case f == nil || f.NoOptDefVal == "" || rest[0] == '=':
			r.out = append(r.out, "-"+letters)
		case isMarked(f, optionalKey):
			r.out = append(r.out, "--"+f.Name+"="+rest)
		default:
			r.out, letters = append(r.out, "-"+letter), rest
			continue
		}
		return
	}
}

// option handles an option without an attached value. The flag is nil if the option is unknown.
func (r *rewriter) option(f *pflag.Flag, spelling string) {
	switch {
	case f == nil || len(r.in) == 0:
		r.out = append(r.out, spelling)
	case f.NoOptDefVal == "":
		r.out = append(r.out, spelling, r.take())
	case isMarked(f, optionalKey) && canBeOptionalValue(r.in[0]):
		r.out = append(r.out, "--"+f.Name+"="+r.take())
	default:
		r.out = append(r.out, spelling)
	}
}

func canBeOptionalValue(word string) bool {
	return word != "" && word[0] != '-' && !strings.Contains(word, "=")
}
