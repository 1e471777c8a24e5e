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

// This test checks that a new SBD watcher does not prevent a pending watchdog reset. The controller stops feeding the
// watchdog, so the other nodes expect this node to reset. The executor then restarts and creates a new SBD watcher,
// because it has no earlier watcher to resume. The test covers two reasons why there is no earlier watcher: SBD has
// only just been configured, or the earlier watcher was told that the node had left the cluster.
func TestNewSBDWatcherDoesNotCancelPendingReset(t *testing.T) {
	for name, hadDisks := range map[string]bool{"watcher was released": true, "SBD is new": false} {
		t.Run(name, func(t *testing.T) {
			for fed, ended := range map[bool]any{true: nil, false: "watchdog"} {
				onMachine(t, func(m *machine) {
					if !hadDisks {
						m.restartWithoutDisks(0)
					}
					m.advance(5*time.Second, nil, m.feed)
					m.Vouch(lrmd.Standing{Left: true})
					m.stop()
					m.must(m.start())
					m.advance(5*time.Second, ended, func() {
						if fed {
							m.feed()
						}
					})
				})
			}
		})
	}
}

// This test checks that the watchdog does not reset the machine while a new SBD watcher waits for SBD_DELAY_START.
// The controller leaves the cluster, and then the executor crashes with the watchdog still armed. The next
// executor starts the new watcher.
func TestWatchdogDoesNotFireDuringSBDStartDelay(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.vouch()
		m.Vouch(lrmd.Standing{Left: true})
		m.mu.Lock()
		feed := m.Watchdog
		// An executor that crashes does not disarm the watchdog.
		m.Watchdog = func(time.Duration) (string, error) { return "", nil }
		m.mu.Unlock()
		deadline, err := os.ReadFile(m.tree.Abs(deadlineFile))
		m.stop()
		m.must(err, os.WriteFile(m.tree.Abs(deadlineFile), deadline, 0o600))

		m.Guard = &Guard{Paths: m.tree, Clock: m.Clock, Log: m.Log, Watchdog: feed, End: m.End}
		m.stop, err = m.Watch(m.t.Context(), sbd.Variables{"SBD_DEVICE": m.disk(), "SBD_OPTS": "-n one", "SBD_DELAY_START": "yes"}, func(string) {})
		m.must(err)
		m.advance(time.Minute, nil)
	})
}
