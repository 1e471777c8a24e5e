// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	// suiteTimeLimit is how long a suite should take on two idle cores. A slower suite is reported but does not fail.
	suiteTimeLimit = 30 * time.Minute

	maxListedFailures = 40 // how many failures the summary names
	maxListedPackages = 4  // how many packages the summary names for one reason to skip
	maxReasonLength   = 160
)

// A suiteResult is the outcome of one suite.
type suiteResult struct {
	tally
	name string
	took time.Duration
}

func printSuiteTimes(w io.Writer, results []suiteResult) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nSuite\tTime\tPassed\tFailed")
	for _, r := range results {
		note := ""
		if r.took > suiteTimeLimit {
			note = fmt.Sprintf("  (took more than %.0f minutes)", suiteTimeLimit.Minutes())
		}
		fmt.Fprintf(table, "%s\t%v\t%d\t%d%s\n", r.name, r.took.Round(time.Second), r.passed, len(r.failed), note)
	}
	_ = table.Flush()
}

// printSummary prints what ran, what was skipped and what failed. It omits the module's path from package names.
func printSummary(w io.Writer, t tally, module string, took time.Duration) {
	short := func(pkg string) string { return strings.TrimPrefix(pkg, module+"/") }
	fmt.Fprintf(w, "\nRan the tests of %d packages in %v; %d of the packages had cached results.\n",
		t.packages, took.Round(time.Second), t.cached)
	if len(t.skipped) > 0 {
		fmt.Fprintln(w, "\nSkipped, by reason:")
		printSkips(w, t.skipped, short)
	}
	if len(t.failed) > 0 {
		fmt.Fprintln(w, "\nFailed:")
		for _, p := range t.failed[:min(len(t.failed), maxListedFailures)] {
			line := strings.TrimSpace(short(p.pkg) + " " + p.name)
			if p.reason != "" {
				line += " (" + p.reason + ")"
			}
			fmt.Fprintln(w, "  "+line)
		}
		if more := len(t.failed) - maxListedFailures; more > 0 {
			fmt.Fprintf(w, "  and %d more\n", more)
		}
	}
	fmt.Fprintf(w, "\n%d passed, %d failed, %d skipped\n", t.passed, len(t.failed), len(t.skipped))
}

// printSkips prints each reason with the packages that gave it. Frequent reasons and packages come first.
func printSkips(w io.Writer, skipped []problem, short func(string) string) {
	totals := map[string]int{}
	packages := map[string]map[string]int{}
	for _, p := range skipped {
		totals[p.reason]++
		if packages[p.reason] == nil {
			packages[p.reason] = map[string]int{}
		}
		packages[p.reason][short(p.pkg)]++
	}
	for _, reason := range byCount(totals) {
		var places []string
		for _, pkg := range byCount(packages[reason]) {
			places = append(places, fmt.Sprintf("%s: %d", pkg, packages[reason][pkg]))
		}
		if more := len(places) - maxListedPackages; more > 1 {
			places = append(places[:maxListedPackages], fmt.Sprintf("and %d more packages", more))
		}
		fmt.Fprintf(w, "%6d  %.*s\n        %s\n", totals[reason], maxReasonLength, reason, strings.Join(places, ", "))
	}
}

// byCount returns the keys in descending order of their counts.
func byCount(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
}

// printSuites lists the suites with their sizes and packages, and the test functions that belong to no suite.
func printSuites(w io.Writer, suites []suite, exceptions []exception) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "Suite\tTests\tPackages and flags")
	for _, s := range suites {
		var dirs []string
		for _, t := range s.tests {
			dirs = append(dirs, t.pkg.relativeDir())
		}
		if dirs = slices.Compact(dirs); len(dirs) > maxListedPackages {
			dirs = []string{fmt.Sprintf("%d packages", len(dirs))}
		}
		fmt.Fprintf(table, "%s\t%d\t%s\n", s.name, len(s.tests), strings.Join(append(dirs, s.flags...), " "))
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
