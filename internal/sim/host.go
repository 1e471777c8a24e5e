// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sim

import (
	"slices"
	"time"
)

// maxPaused limits the events that are queued for a paused host, as a socket buffer
// would.
const maxPaused = 4096

// A Host is a simulated machine that runs one node.
type Host struct {
	world       *World
	incarnation int // incremented by each crash
	up          bool
	paused      bool
	waiting     []queuedEvent
	clock       Clock
}

// queuedEvent is an event that is queued for a paused host.
type queuedEvent struct {
	timer bool
	run   func()
}

// A Clock is a host's local clock, which has its own origin and can run fast or slow.
type Clock struct {
	Origin time.Duration
	// Drift is the clock's rate error in parts per million. A positive value makes the clock run
	// fast.
	Drift int64
}

// localTime converts the simulation's global time to the time that this clock shows.
func (c Clock) localTime(now time.Duration) time.Duration {
	return c.Origin + now + now/1e6*time.Duration(c.Drift)
}

// globalDuration converts a duration on this clock to a duration in the simulation's global time.
func (c Clock) globalDuration(d time.Duration) time.Duration { return d - d/1e6*time.Duration(c.Drift) }

// SetClock sets the host's clock. The zero Clock shows the simulation's global time.
func (h *Host) SetClock(c Clock) { h.clock = c }

// Now returns the time on the host's clock.
func (h *Host) Now() time.Duration { return h.clock.localTime(h.world.Now()) }

// NewHost returns a host that is down.
func NewHost(w *World) *Host { return &Host{world: w} }

// Up reports whether the host is running or paused.
func (h *Host) Up() bool { return h.up }

// Paused reports whether the host is paused.
func (h *Host) Paused() bool { return h.paused }

// Start boots the host.
func (h *Host) Start() { h.up = true }

// Crash stops the host and drops all its scheduled events.
func (h *Host) Crash() {
	h.incarnation++
	h.up, h.paused, h.waiting = false, false, nil
}

// Pause freezes the host. Its events are queued until it resumes.
func (h *Host) Pause() { h.paused = h.up }

// Resume unpauses the host and runs its queued events in order.
func (h *Host) Resume() { h.resume(false) }

// ResumeTimersFirst is like Resume, but runs expired timers before other events. It
// simulates a program that checks its timers before its sockets.
func (h *Host) ResumeTimersFirst() { h.resume(true) }

func (h *Host) resume(timersFirst bool) {
	if !h.paused {
		return
	}
	h.paused = false
	incarnation, todo := h.incarnation, h.waiting
	h.waiting = nil
	if timersFirst {
		slices.SortStableFunc(todo, func(a, b queuedEvent) int {
			switch {
			case a.timer == b.timer:
				return 0
			case a.timer:
				return -1
			}
			return 1
		})
	}
	for _, w := range todo {
		if h.incarnation != incarnation {
			return
		}
		h.do(w.run, w.timer)
	}
}

// After runs f on the host when d has passed on the host's clock, unless the host crashes
// first.
func (h *Host) After(d time.Duration, f func()) {
	incarnation := h.incarnation
	h.world.After(h.clock.globalDuration(d), func() {
		if h.incarnation == incarnation {
			h.do(f, true)
		}
	})
}

// Do runs f on the host immediately. If the host is paused, f runs when it resumes. If
// the host is down, f is dropped.
func (h *Host) Do(f func()) { h.do(f, false) }

func (h *Host) do(f func(), timer bool) {
	switch {
	case !h.up:
	case !h.paused:
		f()
	case len(h.waiting) < maxPaused:
		h.waiting = append(h.waiting, queuedEvent{timer, f})
	}
}
