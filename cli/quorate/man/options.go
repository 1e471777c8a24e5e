// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package man

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/cli"
)

// chapters lists the sections of the manual page and of the Markdown page, in order.
var chapters = []struct {
	title string
	kind  options.Kind
}{
	{"Cluster options", options.OfCluster},
	{"Meta-attributes of resources", options.OfPrimitive},
	{"Meta-attributes of clones and groups", options.OfCollection},
	{"Attributes of operations", options.OfOperation},
	{"Parameters of fence devices", options.OfDevice},
}

// Page returns a Markdown page that consists of the given introduction followed by tables
// of all options.
func Page(head string) string {
	var b strings.Builder
	b.WriteString(head)
	for _, c := range chapters {
		fmt.Fprintf(&b, "\n## %s\n| option | meaning | values | default | since |\n|---|---|---|---|---|\n", c.title)
		for _, o := range options.Of(c.kind) {
			fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", codeSpans(append([]string{o.Name}, aliases(o)...)...),
				cell(o), describeAcceptedValues(o, "`"), codeSpans(o.Default), o.Since)
		}
	}
	return b.String()
}

// aliases returns the alternative names of an option.
func aliases(o *options.Option) []string {
	return slices.DeleteFunc(o.Names(), func(n string) bool { return n == o.Name })
}

// codeSpans formats words as Markdown code spans.
func codeSpans(words ...string) string {
	var out []string
	for _, w := range words {
		if w != "" {
			out = append(out, "`"+w+"`")
		}
	}
	return strings.Join(out, ", ")
}

func cell(o *options.Option) string {
	text := strings.ReplaceAll(o.Text, "|", "\\|") + "."
	if o.Idle != "" {
		text += " **No effect:** " + o.Idle + "."
	}
	return text
}

// describeAcceptedValues describes the values that an option accepts. It encloses literal
// values in the given quote string.
func describeAcceptedValues(o *options.Option, quote string) string {
	switch {
	case len(o.Values) > 0:
		return quote + strings.Join(o.Values, quote+", "+quote) + quote
	case o.Unit != "" && o.Type != options.Percentage:
		return string(o.Type) + ", " + o.Unit
	}
	return string(o.Type)
}

// Manual returns the manual page that lists all options, in man(7) format. The argument holds the
// page's introductory sections, which are inserted before the options.
func Manual(head string) string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH QUORATE\\-OPTIONS 7 \"\" \"Quorate %s\" \"Quorate\"\n", cli.Release)
	b.WriteString(".SH NAME\nquorate\\-options \\- options of the cluster, its resources, operations and fence devices\n")
	b.WriteString(head)
	for _, c := range chapters {
		fmt.Fprintf(&b, ".SH %s\n", strings.ToUpper(cli.Roff(c.title)))
		for _, o := range options.Of(c.kind) {
			fmt.Fprintf(&b, ".TP\n\\fB%s\\fR (%s", cli.Roff(o.Name), cli.Roff(describeAcceptedValues(o, "")))
			if o.Default != "" {
				fmt.Fprintf(&b, "; default %s", cli.Roff(o.Default))
			}
			fmt.Fprintf(&b, ")\n%s.\n", cli.Roff(o.Text))
			if more := aliases(o); len(more) > 0 {
				fmt.Fprintf(&b, "Also called %s.\n", cli.Roff(strings.Join(more, ", ")))
			}
			if o.Idle != "" {
				fmt.Fprintf(&b, "It has no effect: %s.\n", cli.Roff(o.Idle))
			}
		}
	}
	b.WriteString(".SH SEE ALSO\n.BR crm_attribute (8),\n.BR crm_resource (8),\n.BR crm_verify (8)\n")
	return b.String()
}
