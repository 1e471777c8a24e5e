// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601

import (
	"cmp"
	"strings"
	"time"
)

// ParseInterval parses an interval of the form START/END, where either START or END may be a duration. If s is
// only a duration, the argument now gives the start of the interval. The argument loc gives the time zone for
// times that do not specify one. Both ends must be in the years 1 to 9999.
func ParseInterval(s string, loc *time.Location, now time.Time) (start, end time.Time, err error) {
	first, second, two := strings.Cut(s, "/")
	isLength := func(s string) bool { return strings.HasPrefix(s, "P") }
	var length Duration
	var err1, err2 error
	switch {
	case !two && !isLength(first):
		err1 = badf(s, "an interval needs an end or a duration")
	case !two:
		length, err1 = ParseDuration(first)
		start, end = now, length.AddTo(now)
	case isLength(first) && isLength(second):
		err1 = badf(s, "an interval cannot consist of two durations")
	case isLength(first):
		length, err1 = ParseDuration(first)
		end, err2 = ParseTime(second, loc, now)
		start = length.Back().AddTo(end)
	case isLength(second):
		start, err1 = ParseTime(first, loc, now)
		length, err2 = ParseDuration(second)
		end = length.AddTo(start)
	default:
		start, err1 = ParseTime(first, loc, now)
		end, err2 = ParseTime(second, loc, now)
	}
	if err = cmp.Or(err1, err2); err == nil && !(hasFourDigitYear(start) && hasFourDigitYear(end)) {
		err = badf(s, "an interval must be between the years 1 and 9999")
	}
	return start, end, err
}

// hasFourDigitYear reports whether t's year fits in four digits.
func hasFourDigitYear(t time.Time) bool { return t.Year() >= 1 && t.Year() <= 9999 }
