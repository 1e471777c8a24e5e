// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a restarted executor resets the machine at the watchdog deadline that applied before the
// restart. The watchdog itself would miss that deadline. When an executor exits, it closes the armed device, and
// closing restarts the countdown. If the driver lacks the "magic close" feature, closing even stops the countdown.
// The software watchdog also stops when the executor exits.
func TestRestartedExecutorResetsMachineOnTime(t *testing.T) {
	for _, countdown := range []time.Duration{3 * time.Second, time.Hour} {
		onMachine(t, func(m *machine) {
			m.advance(5*time.Second, nil, m.feed)
			m.advance(2*time.Second, nil)
			m.stop()
			m.timer.Reset(countdown)
			m.must(m.start())
			m.advance(time.Second, nil)
			m.advance(time.Second, "reset")
		})
	}
}

// restartWithoutDisks replaces the executor with one that has no SBD disks, and stops the fake watchdog.
func (m *machine) restartWithoutDisks(pause time.Duration) {
	m.t.Helper()
	m.stop()
	m.timer.Stop()
	<-time.After(pause)
	m.Guard = &Guard{Paths: m.tree, Clock: m.Clock, Log: m.Log, Watchdog: m.Watchdog, End: m.End}
	stop, err := m.Watch(m.t.Context(), sbd.Variables{}, func(string) {})
	m.must(err)
	m.stop = stop
}

func TestRestartedExecutorInheritsWatchdogDeadline(t *testing.T) {
	for name, tc := range map[string]struct {
		before func(*machine)
		pause  time.Duration
		fed    bool
		ended  any
	}{
		"is enforced":             {ended: "reset"},
		"is enforced when missed": {pause: 10 * time.Second, ended: "reset"},
		"ends with the next feed": {pause: 3 * time.Second, fed: true},
		"ends with disarming":     {before: func(m *machine) { m.Feed(0) }},
		"is ignored when old":     {pause: time.Hour},
		"ends with a refused timeout": {before: func(m *machine) {
			m.Watchdog = func(time.Duration) (string, error) { return "", os.ErrInvalid }
			m.Feed(time.Hour)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.Vouch(lrmd.Standing{Left: true})
				m.restartWithoutDisks(0)
				m.advance(10*time.Second, nil, m.feed)
				if tc.before != nil {
					tc.before(m)
				}
				m.restartWithoutDisks(tc.pause)
				m.advance(4*time.Second, tc.ended, func() {
					if tc.fed {
						m.feed()
					}
				})
			})
		})
	}
}

func TestExecutorShortensWatchdogTimeoutOnExit(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.restartWithoutDisks(0)
		var left time.Duration
		m.Close = func(d time.Duration) error {
			left = d
			return nil
		}
		m.feed()
		m.advance(2500*time.Millisecond, nil)
		if m.stop(); left != 1500*time.Millisecond {
			t.Errorf("the watchdog was left with %v, want 1.5s", left)
		}
	})
}

func TestShutdownWaitsForPendingReset(t *testing.T) {
	for name, tc := range map[string]struct {
		meanwhile func(*Guard)
		resets    bool
	}{
		"abandoned": {func(*Guard) {}, true},
		"fed":       {func(g *Guard) { g.Feed(5 * time.Second) }, false},
		"disarmed":  {func(g *Guard) { g.Feed(0) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.Vouch(lrmd.Standing{Left: true})
				m.restartWithoutDisks(0)
				m.Watchdog = func(time.Duration) (string, error) { return "fake", nil }
				m.Feed(5 * time.Second)
				time.AfterFunc(time.Second, func() { tc.meanwhile(m.Guard) })
				began, wasReset := time.Now(), false
				waiter := &Guard{Paths: m.tree, Clock: m.Clock, Log: m.Log, End: func(sbd.Message) error { wasReset = true; return nil }}
				m.must(waiter.AwaitReset())
				if waited := time.Since(began); wasReset != tc.resets || wasReset && waited.Round(time.Second) != 5*time.Second {
					t.Errorf("after %v, the machine was reset: %t, want %t", waited, wasReset, tc.resets)
				}
			})
		})
	}
}

// This test checks that the executor resets the machine at the deadline if the watchdog device has stopped
// counting down. Linux stops most watchdog devices when a reboot begins, and the reboot can then hang.
func TestExecutorResetsMachineIfWatchdogDeviceStops(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.Vouch(lrmd.Standing{Left: true})
		m.restartWithoutDisks(0)
		m.advance(10*time.Second, nil, m.feed)
		m.timer.Stop()
		m.advance(2*time.Second, nil)
		m.advance(2*time.Second, "reset")
	})
}
