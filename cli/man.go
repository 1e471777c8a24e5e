// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// manFlag makes a tool print its manual page. Only the build uses it.
const manFlag = "--help-man"

// printMan writes the tool's manual page in man(7) format, without the hand-written sections.
func printMan(w io.Writer, cmd *cobra.Command) {
	name := cmd.Name()
	fmt.Fprintf(w, ".TH %s 8 \"\" \"Quorate %s\" \"Quorate\"\n", strings.ToUpper(Roff(name)), Release)
	fmt.Fprintf(w, ".SH NAME\n%s \\- %s\n", Roff(name), Roff(cmd.Short))
	fmt.Fprintf(w, ".SH SYNOPSIS\n.B %s\n[\\fIOPTION\\fR]...%s\n", Roff(name), Roff(operands(cmd)))
	if cmd.Long != "" {
		fmt.Fprintf(w, ".SH DESCRIPTION\n%s\n", Roff(cmd.Long))
	}
	fmt.Fprint(w, ".SH OPTIONS\n")
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		fmt.Fprint(w, ".TP\n")
		if f.Shorthand != "" {
			fmt.Fprintf(w, "\\fB\\-%s\\fR, ", Roff(f.Shorthand))
		}
		fmt.Fprintf(w, "\\fB\\-\\-%s\\fR", Roff(f.Name))
		switch {
		case value == "":
		case f.NoOptDefVal != "":
			fmt.Fprintf(w, "[=\\fI%s\\fR]", Roff(value))
		default:
			fmt.Fprintf(w, "=\\fI%s\\fR", Roff(value))
		}
		fmt.Fprintf(w, "\n%s\n", Roff(usage))
	})
}

// Roff escapes the characters that have a special meaning in man(7) source.
func Roff(s string) string {
	s = strings.ReplaceAll(s, "\\", "\\e")
	s = strings.ReplaceAll(s, "-", "\\-")
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		if strings.HasPrefix(l, ".") || strings.HasPrefix(l, "'") {
			lines[i] = "\\&" + l
		}
	}
	return strings.Join(lines, "\n")
}
