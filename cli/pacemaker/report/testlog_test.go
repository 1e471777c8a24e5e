// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"slices"
	"testing"
	"time"
)

const testRunLog = `Mar 01 09:00:00 host CTS: Running test Old (node1) [  3]
Mar 01 10:00:00 host CTS: >>>>>>>>>>>>>>>> BEGINNING 2 TESTS
Mar 01 10:00:01 host CTS:     * node2
Mar 01 10:00:01 host CTS:     * node1
Mar 01 10:01:00 host CTS: Running test Flip (node1) [  1]
Mar 01 10:05:00 host CTS: Running test Restart (node2) [  2]
`

func TestPeriodOfTestsComesFromTheLastRunInTheLog(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for set, want := range map[string]string{
		"0":   "09:59:50 10:01:10",
		"1":   "10:00:50 10:05:10",
		"1-2": "10:00:50 12:00:00",
		"3":   "the log does not record the start of test 3",
		"2-1": `"2-1" is not the number of a test or a range such as 1-4`,
	} {
		period, err := testPeriod([]byte(testRunLog), set, now)
		got := period.from.Format(time.TimeOnly) + " " + period.to.Format(time.TimeOnly)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("tests %s: got %s, want %s", set, got, want)
		}
	}
	if got := testNodes([]byte(testRunLog)); !slices.Equal(got, []string{"node1", "node2"}) {
		t.Errorf("the nodes are %q, want node1 and node2", got)
	}
}
