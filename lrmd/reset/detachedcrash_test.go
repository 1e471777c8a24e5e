// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"
)

// crashWhileDetached ends the executor as a crash would. The watchdog stays armed, and the slot stays allocated.
func (m *machine) crashWhileDetached() {
	m.mu.Lock()
	feed := m.Watchdog
	m.Watchdog = func(time.Duration) (string, error) { return "", nil }
	m.mu.Unlock()
	deadline, err := os.ReadFile(m.tree.Abs(deadlineFile))
	m.must(err, os.Remove(m.tree.Abs(detachedFile)))
	m.stop()
	m.must(os.WriteFile(m.tree.Abs(deadlineFile), deadline, 0o600), os.WriteFile(m.tree.Abs(detachedFile), nil, 0o600))
	m.Watchdog = feed
}

// The controller has left with active resources. The executor crashes a minute later and is restarted. A poison pill
// must then either fail or reset the node.
func TestPoisonPillAfterTheExecutorOfADetachedNodeCrashes(t *testing.T) {
	for name, tt := range map[string]struct {
		crash bool
		delay string
	}{
		"control with an orderly restart": {false, "60"},
		"control without a start delay":   {true, "no"},
		"crash with a start delay":        {true, "60"},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.detach()
				if m.advance(time.Minute, nil); tt.crash {
					m.crashWhileDetached()
				} else {
					m.stop()
				}
				m.stop = m.startInBackground(tt.delay)
				m.advance(5*time.Second, nil)
				if m.sendPill() == nil && m.ended.Load() == nil {
					m.t.Error("the poison pill counts as delivered, but the node still runs its resources")
				}
			})
		})
	}
}
