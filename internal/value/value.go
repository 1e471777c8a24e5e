// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package value

import (
	"math"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/iso8601"
)

// Infinity is the largest score. It is written as INFINITY.
const Infinity = 1000000

// MaxDuration is the longest duration that [Duration] returns, about 49 days. Longer
// values are clamped, because Pacemaker stores intervals as 32-bit milliseconds.
const MaxDuration = math.MaxUint32 * time.Millisecond

// Bool parses a boolean, ignoring case. ok is false if s is not a boolean.
func Bool(s string) (v, ok bool) {
	switch strings.ToLower(s) {
	case "true", "on", "yes", "y", "1":
		return true, true
	case "false", "off", "no", "n", "0":
		return false, true
	}
	return false, false
}

// True reports whether s is a boolean with the value true.
func True(s string) bool {
	v, _ := Bool(s)
	return v
}

// Duration parses a number with an optional unit, such as 10, 30s, "2 minutes" or 500ms,
// or an ISO 8601 duration such as PT2M. The default unit is seconds. A unit is matched by
// its prefix, ignoring case. Fractional digits are ignored, so 1.5s is one second.
// Negative numbers are rejected.
func Duration(s string) (d time.Duration, ok bool) {
	s = strings.Trim(s, whiteSpace)
	if strings.HasPrefix(s, "P") {
		p, err := iso8601.ParseDuration(s)
		if err != nil || p.Milliseconds() < 0 {
			return 0, false
		}
		return clampDuration(p.Milliseconds(), time.Millisecond), true
	}
	n, rest, ok := parseLeadingInt(s)
	if !ok || n < 0 {
		return 0, false
	}
	unit, ok := unitOf(strings.TrimLeft(strings.TrimLeft(rest, "0123456789."), whiteSpace))
	if !ok {
		return 0, false
	}
	return clampDuration(n, unit), true
}

// whiteSpace lists the white space characters that may surround a number.
const whiteSpace = " \t\n\v\f\r"

// unitOf returns the duration of the time unit named at the start of s.
func unitOf(s string) (time.Duration, bool) {
	s = strings.ToLower(s)
	for _, u := range []struct {
		prefix string
		length time.Duration
	}{{"s", time.Second}, {"ms", time.Millisecond}, {"us", time.Microsecond}, {"m", time.Minute}, {"h", time.Hour}} {
		if strings.HasPrefix(s, u.prefix) {
			return u.length, true
		}
	}
	return time.Second, s == ""
}

// clampDuration returns n times unit, truncated to whole milliseconds and limited to MaxDuration.
func clampDuration(n int64, unit time.Duration) time.Duration {
	if n > int64(MaxDuration/unit) {
		return MaxDuration
	}
	return (time.Duration(n) * unit).Truncate(time.Millisecond)
}

// Int parses the integer at the start of s and ignores the rest, so "80%" is 80.
func Int(s string) (n int64, ok bool) {
	if s != "" && s[0] <= ' ' { // trimming costs more than parsing, and is rarely needed
		s = strings.TrimLeft(s, whiteSpace)
	}
	n, _, ok = parseLeadingInt(s)
	return n, ok
}

// Score parses a number or INFINITY and clamps the result to ±[Infinity].
func Score(s string) (n int, ok bool) {
	switch s {
	case "INFINITY", "+INFINITY":
		return Infinity, true
	case "-INFINITY":
		return -Infinity, true
	}
	v, ok := Int(s)
	return int(min(max(v, -Infinity), Infinity)), ok
}

// parseLeadingInt parses the integer at the start of s and returns the rest of s. A number that
// is out of range is clamped.
func parseLeadingInt(s string) (n int64, rest string, ok bool) {
	digits, negative := s, false
	if s != "" && (s[0] == '-' || s[0] == '+') {
		digits, negative = s[1:], s[0] == '-'
	}
	i := 0
	for ; i < len(digits) && digits[i] >= '0' && digits[i] <= '9'; i++ {
		n = min(n*10+int64(digits[i]-'0'), maxInt)
	}
	if negative {
		n = -n
	}
	return n, digits[i:], i > 0
}

// maxInt is the largest number that is parsed. It is small enough that appending another
// digit cannot overflow an int64.
const maxInt = math.MaxInt64 / 20
