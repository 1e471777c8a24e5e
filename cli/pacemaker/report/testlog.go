// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/lazy"
)

// testMargin is how much earlier and later than a test its report begins and ends.
const testMargin = 10 * time.Second

// These patterns match lines in the log of Pacemaker's cluster test suite (CTS).
var (
	runStart  = lazy.Regexp(`BEGINNING [0-9].* TESTS`)
	testStart = lazy.Regexp(`Running test.*\[ *([0-9]+)\]`)
	testNode  = lazy.Regexp(`CTS:.* \* +(\S+)\s*$`)
)

// testPeriod returns the period of a test such as "3", or of a range such as "1-4", in the last run that a log records.
// Test 0 is the setup of the run. If the last test of the range has no successor, the period ends now.
func testPeriod(log []byte, set string, now time.Time) (span, error) {
	from, to, isRange := strings.Cut(set, "-")
	if !isRange {
		to = from
	}
	first, err1 := strconv.Atoi(from)
	last, err2 := strconv.Atoi(to)
	if err1 != nil || err2 != nil || last < first {
		return span{}, fmt.Errorf("%q is not the number of a test or a range such as 1-4", set)
	}
	starts := map[int]time.Time{}
	for line := range bytes.Lines(log) {
		at, ok := parseTimestamp(line, now)
		if m := testStart().FindSubmatch(line); ok && m != nil {
			n, _ := strconv.Atoi(string(m[1])) // A number that is too large matches no test.
			starts[n] = at
		} else if ok && runStart().Match(line) {
			starts = map[int]time.Time{0: at}
		}
	}
	start, ok := starts[first]
	if !ok {
		return span{}, fmt.Errorf("the log does not record the start of test %d", first)
	}
	period := span{from: start.Add(-testMargin), to: now}
	if end, ok := starts[last+1]; ok && !end.Before(start) {
		period.to = end.Add(testMargin)
	}
	return period, nil
}

// testNodes returns the nodes that took part in the test runs of a log.
func testNodes(log []byte) []string {
	var nodes []string
	for line := range bytes.Lines(log) {
		if m := testNode().FindSubmatch(line); m != nil && !bytes.Contains(line, []byte("debug:")) {
			nodes = append(nodes, string(m[1]))
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
