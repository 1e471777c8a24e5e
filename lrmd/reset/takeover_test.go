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

// The controller has stopped feeding the watchdog, so the other nodes expect this node to reset. The
// executor then restarts with a new SBD watcher, either because SBD was just configured or because the
// controller had released the old watcher. The new watcher must not prevent the reset.
func TestNewSBDWatcherDoesNotPreventPendingWatchdogReset(t *testing.T) {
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

// The executor crashes with the watchdog armed, after the controller has left the cluster. The next
// executor starts a new SBD watcher, which first waits for SBD_DELAY_START. The watchdog must not reset the
// machine during that wait.
func TestWatchdogDoesNotFireDuringSBDStartDelay(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.vouch()
		m.Vouch(lrmd.Standing{Left: true})
		m.mu.Lock()
		feed := m.Watchdog
		m.Watchdog = func(time.Duration) (string, error) { return "", nil } // A crashed executor disarms nothing.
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
