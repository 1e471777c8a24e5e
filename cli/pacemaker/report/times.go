// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/lazy"
)

// A span is the time range that the report covers.
type span struct{ from, to time.Time }

func (s span) has(t time.Time) bool { return !t.Before(s.from) && !t.After(s.to) }

var (
	dated = []string{
		"2006-1-2 15:04:05", "2006-1-2 15:04", "2006-1-2T15:04:05", "2006-1-2", "2006/1/2 15:04:05",
		"2006/1/2 15:04", "2006/1/2", "Jan 2 15:04:05 2006", time.RFC3339,
	}
	today = []string{"15:04:05", "15:04"}
)

// relativeTime matches a time in the past such as 12H or -30M, using crmsh's units.
var relativeTime = lazy.Regexp(`^-?(\d{1,5})([YmdHhM])$`)

// ParseTime parses a time given by a user. A time without a date refers to today.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if m := relativeTime().FindStringSubmatch(text); m != nil {
		n, _ := strconv.Atoi(m[1]) // cannot fail: the pattern allows at most five digits
		back := map[string]int{m[2]: -n}
		minutes := 60*(back["H"]+back["h"]) + back["M"]
		return now.AddDate(back["Y"], back["m"], back["d"]).Add(time.Duration(minutes) * time.Minute), nil
	}
	if seconds, ok := strings.CutPrefix(text, "@"); ok {
		if n, err := strconv.ParseInt(seconds, 10, 64); err == nil {
			return time.Unix(n, 0), nil
		}
	}
	for _, layout := range dated {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			return t, nil
		}
	}
	for _, layout := range today {
		if t, err := time.ParseInLocation(layout, text, now.Location()); err == nil {
			y, m, d := now.Date()
			return time.Date(y, m, d, t.Hour(), t.Minute(), t.Second(), 0, now.Location()), nil
		}
	}
	if text == "now" {
		return now, nil
	}
	return time.Time{}, fmt.Errorf(`%q is not a time such as "2026-12-24 13:05:00", 2026-12-24, 13:05 or 2H (two hours ago)`, text)
}

// timestampLayouts are the layouts of the timestamps at the start of syslog, corosync and Pacemaker log
// lines. The first three have no year.
var timestampLayouts = []string{
	"Jan _2 15:04:05", "Jan 02 15:04:05", "Jan 2 15:04:05",
	"2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006/01/02_15:04:05", "2006/01/02 15:04:05",
}

// parseTimestamp reads the time at the beginning of a line.
func parseTimestamp(line []byte, near time.Time) (time.Time, bool) {
	line = bytes.TrimLeft(line, "[ ")
	for i, layout := range timestampLayouts {
		if len(line) < len(layout) {
			continue
		}
		t, err := time.ParseInLocation(layout, string(line[:len(layout)]), near.Location())
		if err != nil {
			continue
		}
		if i < 3 {
			t = t.AddDate(near.Year(), 0, 0)
			if t.After(near.AddDate(0, 0, 2)) {
				// The timestamp has no year. Assuming the current year would put it in the future, so assume the
				// previous year.
				t = t.AddDate(-1, 0, 0)
			}
		}
		return t, true
	}
	return time.Time{}, false
}

// filterByTime returns the log lines that fall in the given time range. A line
// without a timestamp has the time of the previous line.
func filterByTime(log []byte, s span) []byte {
	var out []byte
	keep := false
	for len(log) > 0 {
		n := bytes.IndexByte(log, '\n') + 1
		if n == 0 {
			n = len(log)
		}
		if t, ok := parseTimestamp(log[:n], s.to); ok {
			keep = s.has(t)
		}
		if keep {
			out = append(out, log[:n]...)
		}
		log = log[n:]
	}
	return out
}
