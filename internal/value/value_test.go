// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package value

import (
	"testing"
	"time"
)

func TestBooleansAreParsedInAnyLetterCase(t *testing.T) {
	for want, words := range map[bool][]string{
		true:  {"true", "True", "TRUE", "on", "On", "yes", "YES", "y", "Y", "1"},
		false: {"false", "False", "FALSE", "off", "OFF", "no", "No", "n", "N", "0"},
	} {
		for _, s := range words {
			if v, ok := Bool(s); v != want || !ok {
				t.Errorf("Bool(%q) = %v, %v; want %v, true", s, v, ok, want)
			}
		}
	}
	for _, s := range []string{"", "flase", "2", "enabled", " true", "true "} {
		if v, ok := Bool(s); v || ok {
			t.Errorf("Bool(%q) = %v, %v; want false, false", s, v, ok)
		}
	}
}

func TestDurationsAreParsedAsInPacemaker(t *testing.T) {
	const day = 24 * time.Hour
	for s, want := range map[string]time.Duration{
		"0": 0, "10": 10 * time.Second, "+10": 10 * time.Second, "30s": 30 * time.Second, "30S": 30 * time.Second, "30seconds": 30 * time.Second,
		" 10 sec ": 10 * time.Second, "2 minutes": 2 * time.Minute, "5minutes": 5 * time.Minute, "5MIN": 5 * time.Minute, "2m": 2 * time.Minute,
		"1hour": time.Hour, "1 hr": time.Hour, "500ms": 500 * time.Millisecond, "500 MSEC": 500 * time.Millisecond, "1500us": time.Millisecond,
		"900usec": 0, "1.5s": time.Second, "1.9": time.Second, "3.1.4 ms": 3 * time.Millisecond,
		"PT2M": 2 * time.Minute, "PT40S": 40 * time.Second, "P40S": 40 * time.Second, "P1M": 30 * day, "P1D": day, "P1W": 7 * day,
		"99999999h": MaxDuration, "99999999999999999999999s": MaxDuration, "P9999Y": MaxDuration, "P9000000000000000000Y": MaxDuration,
	} {
		if d, ok := Duration(s); d != want || !ok {
			t.Errorf("Duration(%q) = %v, %v; want %v, true", s, d, ok, want)
		}
	}
	for _, s := range []string{"", " ", "x", "10q", "10 days", "-5", "-5s", ".5s", "P", "P-1D", "PT", "P1", "P1X", "pt2m", "INFINITY", "s"} {
		if d, ok := Duration(s); ok {
			t.Errorf("Duration(%q) = %v, true; want false", s, d)
		}
	}
}

func TestIntegersAndScoresAreParsed(t *testing.T) {
	for s, want := range map[string]int64{"0": 0, "-1": -1, " 12": 12, "+3": 3, "80%": 80, "99999999999999999999999": maxInt} {
		if n, ok := Int(s); n != want || !ok {
			t.Errorf("Int(%q) = %d, %v; want %d, true", s, n, ok, want)
		}
	}
	for s, want := range map[string]int{
		"INFINITY": Infinity, "+INFINITY": Infinity, "-INFINITY": -Infinity, "7": 7, "99999999999999999999999": Infinity, "-2000000": -Infinity,
	} {
		if n, ok := Score(s); n != want || !ok {
			t.Errorf("Score(%q) = %d, %v; want %d, true", s, n, ok, want)
		}
	}
	for _, s := range []string{"", "-", "+", "many", "infinity", "%"} {
		if n, ok := Int(s); ok {
			t.Errorf("Int(%q) = %d, true; want false", s, n)
		}
		if n, ok := Score(s); ok {
			t.Errorf("Score(%q) = %d, true; want false", s, n)
		}
	}
}

func FuzzValues(f *testing.F) {
	for _, s := range []string{"true", "30seconds", "PT2M", "-INFINITY", "99999999999999999999h"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if v, ok := Bool(s); v && !ok || v != True(s) {
			t.Errorf("Bool(%q) = %v, %v", s, v, ok)
		}
		if n, ok := Score(s); n < -Infinity || n > Infinity || !ok && n != 0 {
			t.Errorf("Score(%q) = %v, %v", s, n, ok)
		}
		if d, ok := Duration(s); d < 0 || d > MaxDuration || !ok && d != 0 {
			t.Errorf("Duration(%q) = %v", s, d)
		}
	})
}
