// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock

import "time"

// A Clock provides the current time and timers. It is safe for concurrent use.
type Clock interface {
	// Now returns the time since an arbitrary starting point. It never decreases.
	Now() time.Duration
	// Wall returns the calendar time. Use it only for display and for files.
	Wall() time.Time
	// AfterFunc calls f in its own goroutine once d has passed.
	AfterFunc(d time.Duration, f func()) Timer
	// NewTimer returns a timer that sends on its channel once d has passed.
	NewTimer(d time.Duration) ChanTimer
}

// A Timer is a scheduled call.
type Timer interface {
	// Stop cancels the call and reports whether the timer was active.
	Stop() bool
	// Reset reschedules the call for d from now and reports whether the timer was active.
	Reset(d time.Duration) bool
}

// A ChanTimer is a Timer that sends on a channel instead of calling a function.
type ChanTimer interface {
	Timer
	// C returns the channel. It holds no stale value after Stop or Reset.
	C() <-chan time.Time
}

type runtimeTimer struct{ *time.Timer }

func (t runtimeTimer) C() <-chan time.Time { return t.Timer.C }

// Runtime returns a clock based on Go's monotonic time. Inside a testing/synctest bubble,
// it uses the bubble's fake time.
func Runtime() Clock { return &runtimeClock{start: time.Now()} }

type runtimeClock struct{ start time.Time }

func (c *runtimeClock) Now() time.Duration { return time.Since(c.start) }
func (c *runtimeClock) Wall() time.Time    { return time.Now() }

func (c *runtimeClock) AfterFunc(d time.Duration, f func()) Timer {
	return time.AfterFunc(d, f)
}

func (c *runtimeClock) NewTimer(d time.Duration) ChanTimer {
	return runtimeTimer{time.NewTimer(d)}
}
