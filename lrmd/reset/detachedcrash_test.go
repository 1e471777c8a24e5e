// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"
)

// crashWhileDetached simulates a crash of the executor on a node that has left the cluster without stopping its
// resources. The watchdog stays armed, and the node's SBD slot stays allocated.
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

// This test checks that SBD fencing never reports success without resetting the target node, even after the node's
// executor has crashed. The node leaves the cluster with its resources still running. A minute later, the executor
// crashes and is restarted. A peer then sends a poison pill. Either the node must reset, or the fencing must fail.
func TestSBDFencingAfterExecutorCrash(t *testing.T) {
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
