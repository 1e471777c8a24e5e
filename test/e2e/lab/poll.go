// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"testing"
	"time"
)

const pollPeriod = 50 * time.Millisecond

// The Until function calls the check function repeatedly until the result is nil, and
// returns the time that this took. If the time limit is exceeded, the test fails with the
// last error. Tests should use this function instead of sleeping.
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

// The For function calls the check function repeatedly throughout a period. It fails the
// test on the first error.
func For(t testing.TB, period time.Duration, what string, check func() error) {
	t.Helper()
	for began := time.Now(); time.Since(began) < period; <-time.After(pollPeriod) {
		if err := check(); err != nil {
			t.Fatalf("%s: the condition held for only %v of the required %v: %v", what, time.Since(began).Round(time.Millisecond), period, err)
		}
	}
}
