// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/internal/lazy"
)

// errorPatterns holds the patterns of the log lines that analysis.txt lists.
var errorPatterns = []string{`CRIT:`, `ERROR:`, `level=ERROR`, `\b(crit|error):`}

// eventPattern matches the log lines that record cluster events, for events.txt.
var eventPattern = lazy.Regexp(
	`entered the ring|left the ring|quorum|S_[A-Z_]+ ->|[Ff]enc(ed|ing)|elected|Transition \d+ \(|Initiating |Result of |panic:`,
)

// maxLines limits the number of lines in events.txt.
const maxLines = 100_000

// analyze compares the nodes' configurations and extracts the notable lines from their logs.
func analyze(base string, patterns []string) error {
	bad, err := regexp.Compile(strings.Join(append(slices.Clone(errorPatterns), patterns...), "|"))
	if err != nil {
		return fmt.Errorf("-L: %w", err)
	}
	nodes, err := os.ReadDir(base)
	if err != nil {
		return err
	}
	var analysis, events bytes.Buffer
	var timeline []string
	analysis.WriteString(describeDifferences(base, nodes))
	for _, n := range nodes {
		fmt.Fprintf(&analysis, "\nLog pattern matches from %s:\n", n.Name())
		logs, _ := filepath.Glob(filepath.Join(base, n.Name(), "logs", "*")) // fails only for a bad pattern
		for _, log := range append([]string{filepath.Join(base, n.Name(), "journal.log")}, logs...) {
			eachLine(log, func(line string) {
				if bad.MatchString(line) && analysis.Len() < maxFile {
					fmt.Fprintln(&analysis, line)
				}
				if eventPattern().MatchString(line) && len(timeline) < maxLines {
					timeline = append(timeline, line)
				}
			})
		}
	}
	// Journal lines start with the date, so sorting puts them in chronological order.
	slices.Sort(timeline)
	for _, line := range slices.Compact(timeline) {
		events.WriteString(line + "\n")
	}
	return errors.Join(os.WriteFile(filepath.Join(base, "analysis.txt"), analysis.Bytes(), 0o600),
		os.WriteFile(filepath.Join(base, "events.txt"), events.Bytes(), 0o600))
}

// eachLine calls f for each line of a file. It does nothing if the file cannot be opened.
func eachLine(path string, f func(string)) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		f(lines.Text())
	}
}

// describeDifferences describes how each node's configuration differs from the first node's.
func describeDifferences(base string, nodes []os.DirEntry) string {
	var b strings.Builder
	for i, n := range nodes[min(1, len(nodes)):] {
		first := nodes[0].Name()
		for _, name := range []string{"corosync.conf", "cib.xml"} {
			verdict := "OK"
			if diff := compare(filepath.Join(base, first, name), filepath.Join(base, nodes[i+1].Name(), name)); diff != "" {
				verdict = "\n" + diff
			}
			fmt.Fprintf(&b, "Diff %s of %s and %s... %s\n", name, first, n.Name(), verdict)
		}
	}
	return b.String()
}

// compare describes how two files differ, or returns "" if they are equal.
func compare(a, b string) string {
	if filepath.Base(a) == "cib.xml" {
		was, err1 := disk.Read(a)
		is, err2 := disk.Read(b)
		if err := errors.Join(err1, err2); err != nil {
			return err.Error()
		}
		if document.Equal(document.Child(was, "configuration"), document.Child(is, "configuration")) {
			return ""
		}
		return patch.Text(patch.Make(was, is))
	}
	was, err1 := os.ReadFile(a)
	is, err2 := os.ReadFile(b)
	if err := errors.Join(err1, err2); err != nil {
		return err.Error()
	}
	if bytes.Equal(was, is) {
		return ""
	}
	return "they differ"
}
