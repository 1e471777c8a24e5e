// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package iso8601_test

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/iso8601"
)

func TestOnlyValidDurationsAreParsed(t *testing.T) {
	for text, want := range map[string]int64{
		"P40S": 40_000, "PT40S": 40_000, "PT1M": 60_000, "P1M": 30 * 86_400_000, "P1D": 86_400_000, "P1W": 7 * 86_400_000, "P9000000000000000000Y": 1 << 60,
		"P-1D": -86_400_000, "PT+1H-1M": 59 * 60_000, "P-9000000000000000000Y": -1 << 60,
	} {
		if d, err := iso8601.ParseDuration(text); err != nil || d.Milliseconds() != want {
			t.Errorf("%q: %v, %v; want %d ms", text, d, err, want)
		}
	}
	for _, text := range []string{"", "x", "10", "P", "P1", "PTS", "P1X", "P-D", "P--1D", "P1-D"} {
		if got, err := iso8601.ParseDuration(text); !errors.Is(err, iso8601.ErrSyntax) {
			t.Errorf("%q: %v, %v; want an error", text, got, err)
		}
	}
}

func TestOnlyValidDatesAndTimesAreParsed(t *testing.T) {
	ref := time.Date(2026, 7, 1, 9, 30, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{
		"2005-020":             time.Date(2005, 1, 20, 0, 0, 0, 0, time.UTC),
		"2005-020T12:30":       time.Date(2005, 1, 20, 12, 30, 0, 0, time.UTC),
		"2024-02-29":           time.Date(2024, 2, 29, 0, 0, 0, 0, time.UTC),
		"20240229T235959Z":     time.Date(2024, 2, 29, 23, 59, 59, 0, time.UTC),
		"2024-W01-1":           time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC),
		"2024-01-01T00:00+02":  time.Date(2023, 12, 31, 22, 0, 0, 0, time.UTC),
		"2024-01-01 12:00:01":  time.Date(2024, 1, 1, 12, 0, 1, 0, time.UTC),
		"EPOCH":                time.Unix(0, 0),
		"2024-01-01T24:00:00Z": time.Date(2024, 1, 2, 0, 0, 0, 0, time.UTC),
	} {
		if got, err := iso8601.ParseTime(text, time.UTC, ref); err != nil || !got.Equal(want) {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"2023-02-29", "2024-13-01", "2024-366x", "2024-01-01T25:00", "x", "-2024-01-01", "20-24-01-01", "+202-01-01",
		"0000-01-01", "2024-01-01T24:00:01", "2024-01-01T00:60", "2024-01-01T00:00:60", "2024-01-01T00:00+24:00",
	} {
		if got, err := iso8601.ParseTime(text, time.UTC, ref); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}

func TestAddingMonthsClampsToEndOfMonth(t *testing.T) {
	d, err := iso8601.ParseDuration("P1M")
	if err != nil {
		t.Fatal(err)
	}
	if got := d.AddTo(time.Date(2024, 1, 31, 1, 0, 0, 0, time.UTC)); !got.Equal(time.Date(2024, 2, 29, 1, 0, 0, 0, time.UTC)) {
		t.Error(got)
	}
}

func TestAddingYearsKeepsDayOfYear(t *testing.T) {
	d := iso8601.Duration{Years: 30}
	for _, c := range [][2]time.Time{
		{time.Date(2026, 7, 1, 5, 0, 0, 0, time.UTC), time.Date(2056, 6, 30, 5, 0, 0, 0, time.UTC)},
		{time.Date(2024, 12, 31, 0, 0, 0, 0, time.UTC), time.Date(2055, 1, 1, 0, 0, 0, 0, time.UTC)},
		{time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC), time.Date(2056, 2, 1, 0, 0, 0, 0, time.UTC)},
	} {
		if got := d.AddTo(c[0]); !got.Equal(c[1]) {
			t.Errorf("%v: got %v, want %v", c[0], got, c[1])
		}
	}
}

func TestAddingCenturiesDoesNotOverflow(t *testing.T) {
	d := iso8601.Duration{Hours: 24 * 146_097} // 400 years
	at := time.Date(2000, 2, 29, 1, 2, 3, 4, time.UTC)
	if got := d.AddTo(at); !got.Equal(time.Date(2400, 2, 29, 1, 2, 3, 4, time.UTC)) || !d.Back().AddTo(got).Equal(at) {
		t.Error(got)
	}
}

func TestOnlyValidIntervalsAreParsed(t *testing.T) {
	now := time.Date(2026, 7, 1, 9, 30, 0, 0, time.UTC)
	const form = "2006-01-02 15:04"
	for text, want := range map[string]string{
		"2024-060/2024-W52-1":      "2024-02-29 00:00 to 2024-12-23 00:00",
		"P1M/2024-03-31":           "2024-02-29 00:00 to 2024-03-31 00:00",
		"2024-01-01 08:00Z/PT100M": "2024-01-01 08:00 to 2024-01-01 09:40",
		"P1D":                      "2026-07-01 09:30 to 2026-07-02 09:30",
		"0001-01-01/P1D":           "0001-01-01 00:00 to 0001-01-02 00:00",
	} {
		start, end, err := iso8601.ParseInterval(text, time.UTC, now)
		if got := start.Format(form) + " to " + end.Format(form); err != nil || got != want {
			t.Errorf("%q: %s, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "/", "2024-01-01", "2024-01-01/", "/2024-01-01", "P1D/P1D", "P1/2024-01-01", "2024-01-01/P",
		"x/P1D", "P1D/x", "P1D/0001-01-01", "9999-12-31/P1D",
	} {
		if start, end, err := iso8601.ParseInterval(text, time.UTC, now); !errors.Is(err, iso8601.ErrSyntax) {
			t.Errorf("%q is read as %v to %v, %v", text, start, end, err)
		}
	}
}

func FuzzTexts(f *testing.F) {
	for _, s := range []string{"P1Y2M3W4DT5H6M7S", "10min", "2005-020T12:30:59+01:30", "2024-W53-7", "epoch"} {
		f.Add(s)
	}
	f.Fuzz(func(_ *testing.T, s string) {
		_, _ = iso8601.ParseTime(s, time.UTC, time.Unix(0, 0))
		_, _, _ = iso8601.ParseInterval(s, time.UTC, time.Unix(0, 0))
		if d, err := iso8601.ParseDuration(s); err == nil {
			_ = d.AddTo(time.Unix(0, 0))
		}
	})
}
