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

// span is the time that the report is about.
type span struct{ from, to time.Time }

func (s span) has(t time.Time) bool { return !t.Before(s.from) && !t.After(s.to) }

var (
	dated = []string{"2006-1-2 15:04:05", "2006-1-2 15:04", "2006-1-2T15:04:05", "2006-1-2", "2006/1/2 15:04:05", "2006/1/2 15:04", "2006/1/2", "Jan 2 15:04:05 2006", time.RFC3339}
	today = []string{"15:04:05", "15:04"}
)

// ago is a time before now, as in 12H or -30M; the units are those of crmsh.
var ago = lazy.Regexp(`^-?(\d{1,5})([YmdHhM])$`)

// ParseTime reads a time as users give it; without a date it is today's.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if m := ago().FindStringSubmatch(text); m != nil {
		n, _ := strconv.Atoi(m[1]) // five digits at most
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
	return time.Time{}, fmt.Errorf(`%q is no time such as "2026-12-24 13:05:00", 2026-12-24, 13:05 or 2H (two hours ago)`, text)
}

// stamps are the beginnings of lines in log files, as syslog, corosync and pacemaker
// write them. The first three have no year.
var stamps = []string{
	"Jan _2 15:04:05", "Jan 02 15:04:05", "Jan 2 15:04:05",
	"2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006/01/02_15:04:05", "2006/01/02 15:04:05",
}

// stamp reads the time at the beginning of a line.
func stamp(line []byte, near time.Time) (time.Time, bool) {
	line = bytes.TrimLeft(line, "[ ")
	for i, layout := range stamps {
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
				t = t.AddDate(-1, 0, 0) // a log of the year before
			}
		}
		return t, true
	}
	return time.Time{}, false
}

// within returns the lines of a log whose time is in the span. A line without a time
// belongs to the one before it.
func within(log []byte, s span) []byte {
	var out []byte
	keep := false
	for len(log) > 0 {
		n := bytes.IndexByte(log, '\n') + 1
		if n == 0 {
			n = len(log)
		}
		if t, ok := stamp(log[:n], s.to); ok {
			keep = s.has(t)
		}
		if keep {
			out = append(out, log[:n]...)
		}
		log = log[n:]
	}
	return out
}
