// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/clock/clocktest"
)

func TestUntilMultiple(t *testing.T) {
	for now, want := range map[time.Duration]time.Duration{
		0: 2 * time.Second, time.Millisecond: 1999 * time.Millisecond, 4 * time.Second: 2 * time.Second, 7 * time.Second: time.Second,
	} {
		c := clocktest.NewManual(time.Time{})
		c.Advance(now)
		if got := clock.UntilMultiple(c, 2*time.Second); got != want {
			t.Errorf("UntilMultiple at %v = %v, want %v", now, got, want)
		}
	}
}
