// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Package prefs defines the options of the crm shell, and parses and formats crm.conf, a file that
// may be shared with crmsh. It does no I/O.
package prefs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/value"
)

// An Option describes one option of the shell.
type Option struct {
	Name    string
	Key     string // SECTION.NAME in crm.conf
	Default string
	Values  []string // the allowed values, or nil if any text is allowed
	Text    string
	// The field Idle is set for an option that the shell accepts but ignores. The field explains why the option has no
	// effect.
	Idle string
}

var yesNo = []string{"yes", "no"}

// All lists the options.
func All() []Option {
	return []Option{
		{Name: "editor", Key: "core.editor", Text: "the editor to run; the default is $EDITOR, $VISUAL or vi"},
		{Name: "pager", Key: "core.pager", Text: "the pager for long output at the prompt; the default is $PAGER or none"},
		{Name: "user", Key: "core.user", Text: "the user whose ACLs apply to CIB access; only root can use this"},
		{
			Name:    "output",
			Key:     "color.style",
			Default: "color",
			Values:  []string{"plain", "color", "color-always", "uppercase"},
			Text:    "how show highlights keywords; color applies only to terminals",
		},
		{
			Name:    "colorscheme",
			Key:     "color.scheme",
			Default: "yellow,normal,cyan,red,green,magenta",
			Text:    "colors of keywords, ids, names, values, references and scores",
		},
		{
			Name:    "check-frequency",
			Key:     "core.check_frequency",
			Default: "always",
			Values:  []string{"always", "on-verify", "never"},
			Text:    "when to check parameters: always (on entry, verify and commit), on-verify (on verify and commit), or never",
		},
		{
			Name:    "check-mode",
			Key:     "core.check_mode",
			Default: "strict",
			Values:  []string{"strict", "relaxed"},
			Text:    "whether unknown agents and parameters are errors or warnings",
		},
		{
			Name:    "sort-elements",
			Key:     "core.sort_elements",
			Default: "yes",
			Values:  yesNo,
			Text:    "whether show sorts the objects of a kind by id",
		},
		{
			Name:    "wait",
			Key:     "core.wait",
			Default: "no",
			Values:  yesNo,
			Text:    "wait after each change until the cluster has applied it",
		},
		{Name: "wait-timeout", Key: "core.wait_timeout", Default: "1h", Text: "the maximum time to wait"},
		{Name: "force", Key: "core.force", Default: "no", Values: yesNo, Text: "answer all questions with yes"},
		{Name: "debug", Key: "core.debug", Default: "no", Values: yesNo, Text: "log each tool invocation to standard error"},
		{
			Name:    "manage-children",
			Key:     "core.manage_children",
			Default: "ask",
			Values:  []string{"ask", "always", "never"},
			Text: "whether starting, stopping or managing a group overrides its members' own settings; in scripts, " +
				"'ask' means 'always'",
		},
		{
			Name: "obscure-pattern",
			Key:  "core.obscure_pattern",
			Text: "besides passwords and other secrets, hide the values whose names match these patterns; separate patterns with |",
		},
		{
			Name:    "skill-level",
			Key:     "core.skill_level",
			Default: "expert",
			Values:  []string{"operator", "administrator", "expert"},
			Text:    "accepted for compatibility with crmsh",
			Idle:    "permissions are controlled by the ACLs in the CIB instead",
		},
		{
			Name:    "add-quotes",
			Key:     "core.add_quotes",
			Default: "yes",
			Values:  yesNo,
			Text:    "whether a command-line argument that contains spaces is one word",
		},
	}
}

// Names lists the names of the options.
func Names() []string {
	var out []string
	for _, o := range All() {
		out = append(out, o.Name)
	}
	return out
}

// Lookup finds an option by its name or its key.
func Lookup(name string) (Option, bool) {
	for _, o := range All() {
		if o.Key == strings.ReplaceAll(name, "-", "_") || o.Name == strings.ReplaceAll(name, "_", "-") {
			return o, true
		}
	}
	return Option{}, false
}

// Parse validates a value and returns its canonical spelling.
func (o Option) Parse(text string) (string, error) {
	if on, ok := value.Bool(text); ok && slices.Equal(o.Values, yesNo) {
		text = map[bool]string{true: "yes", false: "no"}[on]
	}
	switch d, _ := value.Duration(text); {
	case o.Values != nil && !slices.Contains(o.Values, text):
		return "", fmt.Errorf("%s: expected one of %s, not %q", o.Name, strings.Join(o.Values, ", "), text)
	case o.Name == "wait-timeout" && d <= 0:
		return "", fmt.Errorf("%s: expected a time such as 90s, not %q", o.Name, text)
	case o.Name == "colorscheme" && Colors(text) == nil:
		return "", fmt.Errorf("%s: expected six colors out of %s, separated by commas",
			o.Name, strings.Join(slices.Sorted(maps.Keys(ansi)), ", "))
	case strings.Contains(text, "\n"):
		return "", fmt.Errorf("%s: expected one line", o.Name)
	}
	return text, nil
}

var ansi = map[string]int{
	"black":   30,
	"red":     31,
	"green":   32,
	"yellow":  33,
	"blue":    34,
	"magenta": 35,
	"cyan":    36,
	"white":   37,
	"normal":  39,
}

// Colors returns the ANSI color codes of a color scheme, or nil if the scheme is invalid.
func Colors(scheme string) []int {
	var out []int
	for name := range strings.SplitSeq(scheme, ",") {
		out = append(out, ansi[strings.TrimSpace(name)])
	}
	if len(out) != 6 || slices.Contains(out, 0) {
		return nil
	}
	return out
}

// Values maps option names to values. It contains only the options that have been set.
type Values map[string]string

// Get returns the value of an option, or its default.
func (v Values) Get(name string) string {
	o, _ := Lookup(name)
	return cmp.Or(v[name], o.Default)
}

// Read sets options from the text of a crm.conf. It skips keys and values that only crmsh
// understands.
func (v Values) Read(text string) {
	eachLine(text, func(_, key, text string) {
		if o, ok := Lookup(key); ok {
			if text, err := o.Parse(text); err == nil {
				v[o.Name] = text
			}
		}
	})
}

// Write takes the old text of a crm.conf, and returns new text that contains the options in v. Lines of the old
// text that do not set one of the shell's options are preserved.
func (v Values) Write(old string) string {
	var lines []string
	eachLine(old, func(line, key, _ string) {
		if _, ours := Lookup(key); !ours {
			lines = append(lines, line)
		}
	})
	for _, o := range slices.Backward(All()) {
		if v[o.Name] == "" {
			continue
		}
		section, name, _ := strings.Cut(o.Key, ".")
		if !slices.Contains(lines, "["+section+"]") {
			lines = append(lines, "["+section+"]")
		}
		lines = slices.Insert(lines, slices.Index(lines, "["+section+"]")+1, name+" = "+v[o.Name])
	}
	return strings.Join(append(lines, ""), "\n")
}

func eachLine(text string, f func(line, key, value string)) {
	section := ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, " \t\r\n")
		if strings.HasPrefix(line, "[") {
			section = strings.Trim(line, "[]")
		}
		name, v, _ := strings.Cut(line, "=")
		f(line, section+"."+strings.TrimSpace(name), strings.TrimSpace(v))
	}
}
