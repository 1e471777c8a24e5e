// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package recipe

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// Form returns the text of a form that the user fills in to use the recipe. The text has the recipe's
// name and one NAME=VALUE line for each parameter. Each line holds the given value or the parameter's
// default.
func (r Recipe) Form(values map[string]string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n# Requirements: %s.\nservice=%s\n", r.Short, r.Needs, r.Name)
	for _, p := range r.Params() {
		if p.Required {
			p.Short += " (required)"
		}
		fmt.Fprintf(&b, "\n# %s\n%s=%s\n", p.Short, p.Name, cmp.Or(values[p.Name], p.Default))
	}
	return b.String()
}

// RenderForm returns the configuration that a completed form describes.
func RenderForm(text string) (string, error) {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	name, ok := strings.CutPrefix(cmp.Or(lines...), "service=")
	if !ok {
		return "", errors.New("the form must begin with the line service=NAME")
	}
	return Render(name, lines[1:])
}
