// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// ErrSyntax means that a text is not a valid date, time, duration or interval.
var ErrSyntax = errors.New("iso8601: malformed")

func badf(s, why string) error { return fmt.Errorf("%q: %s: %w", s, why, ErrSyntax) }

// A Duration holds the components of an ISO 8601 duration. They are kept separate because
// months and years have no fixed length.
type Duration struct {
	Years, Months, Weeks, Days, Hours, Minutes, Seconds int
}

// Milliseconds returns the length of d, counting a month as 30 days and a year as 365.
// The result is clamped to ±(1<<60).
func (d Duration) Milliseconds() int64 {
	days := float64(d.Years)*365 + float64(d.Months)*30 + float64(d.Weeks)*7 + float64(d.Days)
	return int64(min(max((days*86400+float64(d.Clock()))*1000, -1<<60), 1<<60))
}

// The Clock method returns the hours, minutes and seconds of d as a total number of seconds,
// clamped to ±(1<<50).
func (d Duration) Clock() int64 {
	seconds := float64(d.Hours)*3600 + float64(d.Minutes)*60 + float64(d.Seconds)
	return int64(min(max(seconds, -1<<50), 1<<50))
}

// The Back method returns the negated duration.
func (d Duration) Back() Duration {
	return Duration{-d.Years, -d.Months, -d.Weeks, -d.Days, -d.Hours, -d.Minutes, -d.Seconds}
}

// AddTo returns t plus d. As in Pacemaker, adding years keeps the day of the year rather than the date. For example,
// 1 July 2023 plus one year is 30 June 2024, because 2024 is a leap year. If adding months yields a day that does not
// exist, the last day of that month is used.
func (d Duration) AddTo(t time.Time) time.Time {
	t = addMonths(addYears(t, d.Years), d.Months)
	t = t.AddDate(0, 0, d.Weeks*7+d.Days)
	return time.Unix(t.Unix()+d.Clock(), int64(t.Nanosecond())).In(t.Location()) // time.Duration would overflow at 292 years
}

func addYears(t time.Time, n int) time.Time {
	if n == 0 {
		return t
	}
	first := time.Date(t.Year()+n, time.January, 1, t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), t.Location())
	return first.AddDate(0, 0, t.YearDay()-1)
}

func addMonths(t time.Time, n int) time.Time {
	if n == 0 {
		return t
	}
	first := time.Date(t.Year(), t.Month(), 1, t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), t.Location()).AddDate(0, n, 0)
	last := first.AddDate(0, 1, -1).Day()
	return first.AddDate(0, 0, min(t.Day(), last)-1)
}

// maxText is the maximum length of a date or duration string.
const maxText = 128

// ParseDuration parses P[nY][nM][nW][nD][T[nH][nM][nS]]. Each number may have a sign. The
// T is required only to distinguish minutes from months.
func ParseDuration(s string) (Duration, error) {
	var d Duration
	if len(s) < 2 || len(s) > maxText || s[0] != 'P' {
		return d, badf(s, "a duration must have the form P1D or PT1H")
	}
	rest, inTime, any := s[1:], false, false
	for rest != "" {
		if rest[0] == 'T' && !inTime {
			inTime, rest = true, rest[1:]
			continue
		}
		end := 0
		if rest[0] == '-' || rest[0] == '+' {
			end++
		}
		for end < len(rest) && rest[end] >= '0' && rest[end] <= '9' {
			end++
		}
		n, err := strconv.Atoi(rest[:end])
		if err != nil || end == len(rest) {
			return d, badf(s, "expected a number followed by a unit")
		}
		field := d.field(rest[end], inTime)
		if field == nil {
			return d, badf(s, "unknown unit")
		}
		*field, rest, any = n, rest[end+1:], true
	}
	if !any {
		return d, badf(s, "empty duration")
	}
	return d, nil
}

func (d *Duration) field(unit byte, inTime bool) *int {
	switch unit {
	case 'H':
		return &d.Hours
	case 'S':
		return &d.Seconds
	case 'Y':
		return &d.Years
	case 'W':
		return &d.Weeks
	case 'D':
		return &d.Days
	case 'M':
		if inTime {
			return &d.Minutes
		}
		return &d.Months
	}
	return nil
}

// ParseTime parses a date, a time of day or both. If s has no date, the date of the argument ref is used. If s has
// no time zone, the argument loc is used. If s has no time of day, midnight is used.
func ParseTime(s string, loc *time.Location, ref time.Time) (time.Time, error) {
	s = strings.TrimSpace(s)
	if s == "" || len(s) > maxText {
		return time.Time{}, badf(s, "invalid date")
	}
	if strings.EqualFold(s, "epoch") {
		return time.Unix(0, 0).UTC(), nil
	}
	date, clock := s, ""
	if i := strings.IndexAny(s, "T "); i >= 0 {
		date, clock = s[:i], strings.TrimSpace(s[i+1:])
	} else if i := strings.IndexByte(s, ':'); i == 1 || i == 2 {
		date, clock = "", s
	}
	y, m, d := ref.In(loc).Date()
	if date != "" {
		var err error
		if y, m, d, err = parseDate(date); err != nil {
			return time.Time{}, err
		}
	}
	if strings.HasSuffix(date, "Z") && clock == "" {
		loc = time.UTC
	}
	sec, zone, err := parseClock(clock, loc)
	if err != nil {
		return time.Time{}, err
	}
	return time.Date(y, m, d, 0, 0, sec, 0, zone), nil
}

// parseDate parses YYYY[-MM[-DD]], YYYYMMDD, YYYY-DDD, YYYYDDD or YYYY-Www[-D].
func parseDate(s string) (int, time.Month, int, error) {
	fail := func() (int, time.Month, int, error) { return 0, 0, 0, badf(s, "invalid date") }
	if len(s) < 4 {
		return fail()
	}
	year, err := strconv.ParseUint(s[:4], 10, 31)
	if err != nil || year < 1 {
		return fail()
	}
	return parseAfterYear(s, int(year), strings.ReplaceAll(strings.TrimSuffix(s[4:], "Z"), "-", ""))
}

// parseAfterYear parses the part of a date after the year, which is empty, MM, DDD, MMDD, Www or
// WwwD.
func parseAfterYear(s string, year int, rest string) (int, time.Month, int, error) {
	fail := func() (int, time.Month, int, error) { return 0, 0, 0, badf(s, "invalid date") }
	if strings.HasPrefix(rest, "W") {
		return weekDate(s, year, rest[1:])
	}
	n, err := strconv.Atoi("0" + rest)
	if err != nil {
		return fail()
	}
	switch len(rest) {
	case 0:
		return year, 1, 1, nil
	case 2:
		n = n*100 + 1
	case 3:
		t := time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).AddDate(0, 0, n-1)
		if n < 1 || t.Year() != year {
			return fail()
		}
		return year, t.Month(), t.Day(), nil
	case 4:
	default:
		return fail()
	}
	m, d := time.Month(n/100), n%100
	if m < time.January || m > time.December {
		return 0, 0, 0, badf(s, fmt.Sprintf("there is no month %d", m))
	}
	if last := time.Date(year, m+1, 0, 0, 0, 0, 0, time.UTC).Day(); d < 1 || d > last {
		return 0, 0, 0, badf(s, fmt.Sprintf("%v %d has no day %d", m, year, d))
	}
	return year, m, d, nil
}

func weekDate(s string, year int, rest string) (int, time.Month, int, error) {
	if len(rest) == 2 {
		rest += "1"
	}
	n, err := strconv.Atoi(rest)
	if err != nil || len(rest) != 3 || n < 11 || n > 537 || n%10 < 1 || n%10 > 7 {
		return 0, 0, 0, badf(s, "invalid week date")
	}
	jan4 := time.Date(year, 1, 4, 0, 0, 0, 0, time.UTC)
	monday := jan4.AddDate(0, 0, -((int(jan4.Weekday()) + 6) % 7))
	t := monday.AddDate(0, 0, (n/10-1)*7+n%10-1)
	return t.Year(), t.Month(), t.Day(), nil
}

// parseClock parses HH[:MM[:SS]][zone] and returns the seconds since midnight and the
// zone.
func parseClock(s string, loc *time.Location) (int, *time.Location, error) {
	if s == "" {
		return 0, loc, nil
	}
	clock, zone := s, loc
	if i := strings.IndexAny(s, "Z+- "); i >= 0 {
		var err error
		if clock, zone, err = s[:i], loc, nil; strings.TrimSpace(s[i:]) != "" {
			zone, err = parseZone(strings.TrimSpace(s[i:]))
		}
		if err != nil {
			return 0, nil, err
		}
	}
	digits := strings.ReplaceAll(clock, ":", "")
	if len(digits)%2 == 1 {
		digits = "0" + digits
	}
	if len(digits) == 0 || len(digits) > 6 {
		return 0, nil, badf(s, "invalid time of day")
	}
	sec, unit := 0, 3600
	for i := 0; i < len(digits); i += 2 {
		n, err := strconv.Atoi(digits[i : i+2])
		if err != nil || n < 0 || i > 0 && n > 59 {
			return 0, nil, badf(s, "invalid time of day")
		}
		sec += n * unit
		unit /= 60
	}
	if sec > 24*3600 { // 24:00 is allowed as the end of the day
		return 0, nil, badf(s, "invalid time of day")
	}
	return sec, zone, nil
}

func parseZone(s string) (*time.Location, error) {
	if s == "Z" {
		return time.UTC, nil
	}
	digits := strings.ReplaceAll(s[1:], ":", "")
	if len(digits) == 2 {
		digits += "00"
	}
	n, err := strconv.Atoi(digits)
	if err != nil || len(digits) != 4 || n%100 > 59 || n >= 2400 || s[0] != '+' && s[0] != '-' {
		return nil, badf(s, "invalid time zone")
	}
	sec := n/100*3600 + n%100*60
	if s[0] == '-' {
		sec = -sec
	}
	return time.FixedZone("", sec), nil
}
