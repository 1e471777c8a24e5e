// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rule

import (
	"strconv"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/internal/iso8601"
	"github.com/quorate/quorate/internal/value"
)

// A Phase describes where a time lies relative to a date expression.
type Phase int

// The possible results of [Date].
const (
	Unclear  Phase = iota // the expression is invalid
	Early                 // the period has not begun yet
	InEffect              // the expression is true
	Over                  // the period has ended
)

// Date evaluates a date_expression. For a date_spec, Date compares the fields with the current time one by one. The
// first mismatch decides whether the result is [Early] or [Over].
func Date(e *etree.Element, in *Input) Phase {
	start, hasStart, ok1 := parseDateAttr(e, "start", in.Now)
	end, hasEnd, ok2 := parseDateAttr(e, "end", in.Now)
	switch strings.ToLower(e.SelectAttrValue("operation", "in_range")) {
	case "in_range":
		if !ok1 || !ok2 || !hasStart && !hasEnd {
			return Unclear
		}
		if d := e.SelectElement("duration"); !hasEnd && d != nil {
			length, ok := parseDuration(d)
			if !ok || !hasStart {
				return Unclear
			}
			end, hasEnd = length.AddTo(start), true
		}
		return inRange(in, start, hasStart, end, hasEnd)
	case "gt":
		if !ok1 || !hasStart {
			return Unclear
		}
		if in.Now.After(start) {
			return InEffect
		}
		in.reportChange(start.Add(time.Second))
		return Early
	case "lt":
		if !ok2 || !hasEnd {
			return Unclear
		}
		if in.Now.Before(end) {
			in.reportChange(end)
			return InEffect
		}
		return Over
	case "date_spec":
		if spec := e.SelectElement("date_spec"); spec != nil && spec.SelectAttrValue("id", "") != "" {
			return evalDateSpec(spec, in.Now)
		}
	}
	return Unclear
}

// inRange evaluates a range whose start and end are both inclusive, with a resolution of one second.
func inRange(in *Input, start time.Time, hasStart bool, end time.Time, hasEnd bool) Phase {
	if hasStart && in.Now.Before(start) {
		in.reportChange(start)
		return Early
	}
	if hasEnd {
		if in.Now.After(end) {
			return Over
		}
		in.reportChange(end.Add(time.Second))
	}
	return InEffect
}

func (in *Input) reportChange(t time.Time) {
	if in.Change != nil {
		in.Change(t)
	}
}

// parseDateAttr parses a date attribute. Its last result is false if the
// attribute is present but malformed.
func parseDateAttr(e *etree.Element, name string, ref time.Time) (t time.Time, has, ok bool) {
	a := e.SelectAttr(name)
	if a == nil {
		return t, false, true
	}
	t, err := iso8601.ParseTime(a.Value, ref.Location(), ref)
	return t, err == nil, err == nil
}

// parseDuration parses a duration element.
func parseDuration(e *etree.Element) (d iso8601.Duration, ok bool) {
	if e.SelectAttrValue("id", "") == "" {
		return d, false
	}
	for _, f := range []struct {
		name  string
		field *int
	}{
		{"years", &d.Years},
		{"months", &d.Months},
		{"weeks", &d.Weeks},
		{"days", &d.Days},
		{"hours", &d.Hours},
		{"minutes", &d.Minutes},
		{"seconds", &d.Seconds},
	} {
		a := e.SelectAttr(f.name)
		if a == nil {
			continue
		}
		n, err := strconv.ParseInt(a.Value, 10, 32)
		if err != nil {
			return d, false
		}
		*f.field = int(n)
	}
	return d, true
}

// evalDateSpec compares a time with each field of a date_spec.
func evalDateSpec(spec *etree.Element, t time.Time) Phase {
	weekYear, week := t.ISOWeek()
	weekday := (int(t.Weekday())+6)%7 + 1
	for _, f := range []struct {
		name  string
		value int
	}{
		{"years", t.Year()},
		{"months", int(t.Month())},
		{"monthdays", t.Day()},
		{"hours", t.Hour()},
		{"minutes", t.Minute()},
		{"seconds", t.Second()},
		{"yeardays", t.YearDay()},
		{"weekyears", weekYear},
		{"weeks", week},
		{"weekdays", weekday},
	} {
		if a := spec.SelectAttr(f.name); a != nil {
			if p := compareWithRange(a.Value, f.value); p != InEffect {
				return p
			}
		}
	}
	return InEffect
}

// compareWithRange compares a value with a range of the form "n", "a-b", "a-" or
// "-b".
func compareWithRange(s string, v int) Phase {
	low, high, isRange := strings.Cut(s, "-")
	if !isRange {
		high = low
	}
	if low == "" && high == "" {
		return Unclear
	}
	if low != "" {
		n, err := strconv.Atoi(low)
		if err != nil {
			return Unclear
		}
		if v < n {
			return Early
		}
	}
	if high != "" {
		n, err := strconv.Atoi(high)
		if err != nil {
			return Unclear
		}
		if v > n {
			return Over
		}
	}
	return InEffect
}

// evalOpExpression evaluates an op_expression.
func evalOpExpression(e *etree.Element, in *Input) bool {
	name := e.SelectAttr("name")
	if name == nil || name.Value != in.Op {
		return false
	}
	a := e.SelectAttr("interval")
	if a == nil {
		return true
	}
	d, ok := value.Duration(a.Value)
	return ok && uint(d.Milliseconds()) == in.IntervalMS
}
