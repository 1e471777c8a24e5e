// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/internal/plural"
)

// A timeFormat holds the options that control how times are formatted.
type timeFormat struct {
	seconds, epoch, local, ordinal, week bool
}

// yearOne is the number of seconds between the beginning of year 1 and 1970.
const yearOne = 62135596800

// format formats a time. It uses UTC unless f.local is set.
func (f timeFormat) format(t time.Time) string {
	switch {
	case f.seconds:
		return strconv.FormatInt(t.Unix()+yearOne, 10)
	case f.epoch:
		return strconv.FormatInt(t.Unix(), 10)
	}
	if !f.local {
		t = t.UTC()
	}
	date := t.Format("2006-01-02")
	switch {
	case f.week:
		year, week := t.ISOWeek()
		date = fmt.Sprintf("%d-W%02d-%d", year, week, (int(t.Weekday())+6)%7+1)
	case f.ordinal:
		date = fmt.Sprintf("%d-%03d", t.Year(), t.YearDay())
	}
	if _, offset := t.Zone(); offset == 0 {
		return date + t.Format(" 15:04:05Z")
	}
	return date + t.Format(" 15:04:05 -07:00")
}

// formatDuration formats a duration with the same column widths as Pacemaker's iso8601.
func formatDuration(d iso8601.Duration) string {
	var b strings.Builder
	column := func(width, n int, unit string) {
		if n != 0 {
			fmt.Fprintf(&b, "%*d %s ", width, n, plural.Choose(n, unit, unit+"s"))
		}
	}
	column(4, d.Years, "year")
	column(2, d.Months, "month")
	column(2, d.Weeks*7+d.Days, "day")
	seconds := d.Clock()
	if b.Len() > 0 && seconds == 0 {
		return b.String()
	}
	b.WriteString(plural.Count(seconds, "second"))
	rest := max(seconds, -seconds)
	if rest < 60 {
		return b.String()
	}
	var parts []string
	for _, u := range []struct {
		length int64
		unit   string
	}{{3600, "hour"}, {60, "minute"}, {1, "second"}} {
		if n := rest / u.length; n > 0 {
			parts = append(parts, plural.Count(n, u.unit))
		}
		rest %= u.length
	}
	return b.String() + " (" + strings.Join(parts, " ") + ")"
}
