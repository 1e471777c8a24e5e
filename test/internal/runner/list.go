// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

func printSuites(w io.Writer, suites []suite, exceptions []exception) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Suite\tTier\tTests\tFlags")
	for _, s := range suites {
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\n", s.name, s.tier, len(s.tests), strings.Join(s.flags, " "))
	}
	_ = table.Flush()
	fmt.Fprintln(w, "\nNo suite calls these test functions directly:")
	for _, e := range exceptions {
		fmt.Fprintf(w, "  %s %s: %s\n", e.dir, e.test, e.reason)
	}
}

func printTests(w io.Writer, suites []suite) {
	for _, s := range suites {
		for _, t := range s.tests {
			fmt.Fprintln(w, s.name, t.pkg.relativeDir(), t.name)
		}
	}
}
