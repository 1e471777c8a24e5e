// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import (
	"testing"
	"time"
)

func TestNextRunIsNeverLateAndAtMostATenthEarly(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct{ now, interval, want time.Duration }{
		{1300 * ms, time.Second, 2300 * ms},
		{1300 * ms, 9999 * ms, 11299 * ms},
		{1000 * ms, 10 * time.Second, 11 * time.Second},
		{1999 * ms, 10 * time.Second, 11 * time.Second},
		{1600 * ms, 10500 * ms, 12 * time.Second},
	} {
		if got := nextRun(tc.now, tc.interval); got != tc.want {
			t.Errorf("nextRun(%v, %v) = %v, want %v", tc.now, tc.interval, got, tc.want)
		}
	}
}
