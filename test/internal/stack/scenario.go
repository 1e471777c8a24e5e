// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Scenario describes a cluster and what happens to it. The lines that describe the
// cluster come first, and the steps follow in the order in which they happen.
type Scenario []Line

// A Line is a verb with named arguments, as in "kill node=dc daemon=crmd". Every argument has a
// default, so [Shrink] can remove arguments without making the line invalid.
type Line struct {
	Verb string
	Args []Arg
}

// An Arg is one argument of a [Line].
type Arg struct{ Name, Value string }

var errEmptyValue = errors.New("the value is empty")

// argumentPattern matches the first argument of a text. A value with spaces stands in single or double quotes. There
// are no escapes, so that regular expressions and XML can be written as they are.
var argumentPattern = regexp.MustCompile(`^([\w-]+)=(?:'([^']*)'|"([^"]*)"|([^\s'"]\S*))(?:\s+|$)`)

// Parse reads a scenario in the form that [Scenario.String] writes. It skips empty lines and lines that begin with "#".
// A line that ends with a backslash continues on the next line.
func Parse(text string) (Scenario, error) {
	var s Scenario
	begun := ""
	for i, row := range strings.Split(text+"\n", "\n") {
		row, continues := strings.CutSuffix(begun+strings.TrimSpace(row), `\`)
		if begun = ""; continues {
			begun = row
			continue
		}
		if row == "" || row[0] == '#' {
			continue
		}
		l, err := parseLine(row)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		s = append(s, l)
	}
	return s, nil
}

func parseLine(row string) (Line, error) {
	l := Line{Verb: strings.Fields(row)[0]}
	for rest := strings.TrimSpace(row[len(l.Verb):]); rest != ""; {
		m := argumentPattern.FindStringSubmatch(rest)
		if m == nil {
			return l, fmt.Errorf("write the argument at %q as NAME=VALUE or NAME='VALUE'", rest)
		}
		l.Args, rest = append(l.Args, Arg{m[1], m[2] + m[3] + m[4]}), rest[len(m[0]):]
	}
	return l, l.validate()
}

// String returns the scenario as text, with one line for each [Line].
func (s Scenario) String() string {
	var b strings.Builder
	for _, l := range s {
		b.WriteString(l.String() + "\n")
	}
	return b.String()
}

// String returns the verb followed by the arguments.
func (l Line) String() string {
	words := []string{l.Verb}
	for _, a := range l.Args {
		quote := ""
		switch {
		case !strings.ContainsAny(a.Value, " \t") && strings.IndexAny(a.Value, `'"`) != 0:
		case strings.Contains(a.Value, "'"):
			quote = `"`
		default:
			quote = "'"
		}
		words = append(words, a.Name+"="+quote+a.Value+quote)
	}
	return strings.Join(words, " ")
}

func (l Line) isStep() bool { return configSyntax[l.Verb] == "" }

// withArg returns the line with the given argument appended. If the value is empty, it returns the line unchanged.
func (l Line) withArg(name string, value any) Line {
	if text := fmt.Sprint(value); text != "" {
		l.Args = append(slices.Clip(l.Args), Arg{name, text})
	}
	return l
}

func (l Line) text(name, otherwise string) string {
	for _, a := range l.Args {
		if a.Name == name {
			return a.Value
		}
	}
	return otherwise
}

// values returns the values of an argument that may occur several times.
func (l Line) values(name string) []string {
	var list []string
	for _, a := range l.Args {
		if a.Name == name {
			list = append(list, a.Value)
		}
	}
	return list
}

func (l Line) has(name string) bool { return l.text(name, "") != "" }

func (l Line) number(name string, otherwise int) int {
	if n, err := strconv.Atoi(l.text(name, "")); err == nil {
		return n
	}
	return otherwise
}

func (l Line) duration(name string, otherwise time.Duration) time.Duration {
	if d, err := time.ParseDuration(l.text(name, "")); err == nil {
		return d
	}
	return otherwise
}

// without returns a copy of the line that lacks the named arguments.
func (l Line) without(names ...string) Line {
	l.Args = slices.DeleteFunc(slices.Clone(l.Args), func(a Arg) bool { return slices.Contains(names, a.Name) })
	return l
}
