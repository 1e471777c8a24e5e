// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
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

// configVerbs are the verbs that describe the cluster. All other verbs are steps.
var configVerbs = []string{"cluster", "device", "resource", "remote"}

// Parse reads a scenario in the form that [Scenario.String] writes. It skips empty lines
// and lines that begin with "#".
func Parse(text string) (Scenario, error) {
	var s Scenario
	for i, row := range strings.Split(text, "\n") {
		words := strings.Fields(row)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		l := Line{Verb: words[0]}
		if l.isStep() && stepTable()[l.Verb] == nil {
			return nil, fmt.Errorf("line %d: %q is not a known verb; the package comment lists them", i+1, l.Verb)
		}
		for _, word := range words[1:] {
			name, value, ok := strings.Cut(word, "=")
			if !ok {
				return nil, fmt.Errorf("line %d: write the argument %q as NAME=VALUE", i+1, word)
			}
			l.Args = append(l.Args, Arg{name, value})
		}
		s = append(s, l)
	}
	return s, nil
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
		words = append(words, a.Name+"="+a.Value)
	}
	return strings.Join(words, " ")
}

func (l Line) isStep() bool { return !slices.Contains(configVerbs, l.Verb) }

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
