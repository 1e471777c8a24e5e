// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"testing"
	"time"
)

const pollPeriod = 50 * time.Millisecond

// Until calls the check function repeatedly until that function returns nil, and then returns the elapsed time. If
// the time limit is exceeded first, Until fails the test with the most recent error. Tests should call this
// function instead of sleeping.
func Until(t testing.TB, limit time.Duration, what string, check func() error) time.Duration {
	t.Helper()
	began := time.Now()
	for {
		err := check()
		took := time.Since(began)
		if err == nil {
			return took
		}
		if took > limit {
			t.Fatalf("%s: timed out after %v: %v", what, limit, err)
		}
		<-time.After(pollPeriod)
	}
}

// For is an assertion that a condition stays true for the given period. It calls the check function repeatedly,
// and fails the test as soon as that function returns an error.
func For(t testing.TB, period time.Duration, what string, check func() error) {
	t.Helper()
	for began := time.Now(); time.Since(began) < period; <-time.After(pollPeriod) {
		if err := check(); err != nil {
			t.Fatalf("%s: the condition held for only %v of the required %v: %v",
				what, time.Since(began).Round(time.Millisecond), period, err)
		}
	}
}
