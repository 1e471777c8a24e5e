// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cli/shell/synopsis"
	"github.com/quorate/quorate/internal/nearest"
)

// errAllWithNames refuses a command line that selects nodes in two ways. The word is the first one beside --all.
func errAllWithNames(word string) error {
	return wordErrorf(word, "--all selects every node, so %s cannot be given with it%s", word, switchHint(word))
}

// switchHint returns advice for the words "on" and "off", which later releases of crmsh accept after standby and
// maintenance. It returns "" for any other word.
func switchHint(word string) string {
	if word != "on" && word != "off" {
		return ""
	}
	return "; 'node standby' and 'node maintenance' switch a mode on, and 'node online' and 'node ready' switch it off"
}

// checkArguments validates the typed arguments against the command's usage line, and returns the arguments. In the
// result, each --option=value is split into two words.
func (sh *shell) checkArguments(c *command, typed []string) ([]string, error) {
	var args []string
	for _, a := range typed {
		if name, v, ok := strings.Cut(a, "="); ok && strings.HasPrefix(name, "--") && strings.Contains(c.usage, name+" ") {
			args = append(args, name, v)
		} else {
			args = append(args, a)
		}
	}
	at, expected, ok := synopsis.Check(c.usage, args)
	if ok {
		return args, nil
	}
	text := "expected " + cmp.Or(joinWithOr(expected), "no more arguments")
	if at < len(args) {
		text += ", not " + args[at] + nearest.Hint(args[at], expected)
	}
	return nil, fmt.Errorf("%s: %s\n%s\nusage: %s %s", sh.qualifiedName(c.name), text,
		words.Mark(append([]string{c.name}, args...), at+1), c.name, c.usage)
}

// joinWithOr joins words as in "a, b or c".
func joinWithOr(list []string) string {
	if last := len(list) - 1; last > 0 {
		return strings.Join(list[:last], ", ") + " or " + list[last]
	}
	return argument(list, 0)
}

// qualifiedName prefixes a word with the shell's current levels. For example, in the "configure" level
// it turns "show" into "configure.show".
func (sh *shell) qualifiedName(word string) string {
	return strings.Join(append(sh.levelNames(), word), ".")
}

func (sh *shell) levelNames() []string {
	var out []string
	for _, l := range sh.levels[1:] {
		out = append(out, l.name)
	}
	return out
}

// argument returns the optional argument at index i, or "" if it is absent.
func argument(args []string, i int) string {
	if i < len(args) {
		return args[i]
	}
	return ""
}

// takeWord removes a keyword from args and reports whether it was present. The keyword may have
// several spellings, such as "force" and "--force".
func takeWord(args []string, spellings ...string) (rest []string, found bool) {
	rest = slices.DeleteFunc(slices.Clone(args), func(a string) bool { return slices.Contains(spellings, a) })
	return rest, len(rest) < len(args)
}

// A wordError is an error about one particular word of a command.
type wordError struct{ word, text string }

func wordErrorf(word, format string, args ...any) error {
	return &wordError{word, fmt.Sprintf(format, args...)}
}

func (e *wordError) Error() string { return e.text }
func (e *wordError) Word() string  { return e.word }

// underlineBadWord appends the command line to an error, with the offending word underlined. An
// error that concerns no particular word is returned unchanged.
func underlineBadWord(err error, list []string) error {
	var about interface{ Word() string }
	if !errors.As(err, &about) || len(list) < 2 {
		return err
	}
	for at, w := range slices.Backward(list) {
		name, _, _ := strings.Cut(w, "=")
		if w == about.Word() || slices.Contains(strings.Split(strings.Trim(name, "@()[]"), ":"), about.Word()) {
			return fmt.Errorf("%w\n%s", err, words.Mark(list, at))
		}
	}
	return err
}
