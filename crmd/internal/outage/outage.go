// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package outage

import "time"

// Stable is how long a daemon must stay up for its outage to end.
const Stable = 5 * time.Second

// A Sign is an independent reason to consider a daemon down.
type Sign uint8

// These are the signs of an outage. A daemon counts as down while any of them is present.
const (
	// Disconnected means that the controller's watch of the daemon has ended.
	Disconnected Sign = 1 << iota
	// Silent means that the daemon does not answer pings.
	Silent
	// Failing means that a request has just failed. See [Tracker.Failed].
	Failing
)

// A Tracker records the outages of one daemon. The zero value describes a daemon that has never failed.
type Tracker struct {
	signs   Sign
	started bool          // there has been an outage
	first   time.Duration // when the latest outage began
	failed  time.Duration // when the daemon last went down
	last    time.Duration // when the daemon last came back
}

// Down records that a sign of an outage has appeared.
func (t *Tracker) Down(now time.Duration, s Sign) {
	if !t.Ongoing(now) {
		t.started = true
		t.first = now
	}
	if t.isBack(now) {
		t.failed = now
	}
	t.signs |= s
}

// Up records that a sign of an outage has disappeared.
func (t *Tracker) Up(now time.Duration, s Sign) {
	if t.signs&s != 0 {
		t.signs &^= s
		t.last = now
	}
}

// Failed records a failed request, after which the daemon may or may not be usable.
func (t *Tracker) Failed(now time.Duration) {
	t.Down(now, Failing)
	t.Up(now, Failing)
}

// IsDown reports whether the daemon is down right now.
func (t *Tracker) IsDown() bool { return t.signs != 0 }

// IsFailing reports whether the daemon is down, or has gone down again since the given time. The result is false for a
// daemon that has returned and stayed up, even if its outage has not ended yet.
func (t *Tracker) IsFailing(since time.Duration) bool {
	return !t.isBack(since) || t.started && t.failed >= since
}

// pingLag is how long the sign [Silent] can remain set after the daemon has recovered. The sign is cleared only by
// the next periodic ping.
const pingLag = 3 * time.Second

// isBack reports whether the daemon is up. A daemon that has just returned counts as up even before it has answered a
// ping.
func (t *Tracker) isBack(now time.Duration) bool {
	return !t.IsDown() || t.signs == Silent && t.last > t.failed && now < t.last+pingLag
}

// Ongoing reports whether the daemon is down or has not been up for [Stable] yet.
func (t *Tracker) Ongoing(now time.Duration) bool {
	return t.IsDown() || t.started && now < t.last+Stable
}

// Length returns how long the ongoing outage has lasted, measured up to the last moment
// when the daemon was down. It returns 0 if there is no ongoing outage.
func (t *Tracker) Length(now time.Duration) time.Duration {
	switch {
	case t.IsDown():
		return now - t.first
	case t.Ongoing(now):
		return t.last - t.first
	}
	return 0
}
