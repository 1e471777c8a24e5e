// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that the cluster stops relying on SBD to fence a node whose watchdog device
// has disappeared. Within a minute, the executor must either reset the node or tell the
// controller that the node has no SBD watcher. It tells the controller in its answer to a
// health report. Like the controller, the test ignores any answer that comes with an error.
func TestSBDFencingAfterWatchdogDisappears(t *testing.T) {
	for name, disappears := range map[string]bool{"watchdog works": false, "watchdog disappears": true} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				var reported string
				vouch := func() {
					if watcher, err := m.Vouch(lrmd.Standing{Sound: true}); err == nil {
						reported = watcher
					}
				}
				m.advance(5*time.Second, nil, vouch)
				if disappears {
					m.mu.Lock()
					m.timer.Stop()
					m.Watchdog = func(time.Duration) (string, error) { return "", syscall.ENODEV }
					m.mu.Unlock()
				}
				for range 120 {
					vouch()
					<-time.After(500 * time.Millisecond)
				}
				m.stop()
				if reported == "lrmd" && m.sendPill() == nil && m.ended.Load() == nil {
					m.t.Error("the node is reported as protected and the poison pill counts as delivered, but the node still runs")
				}
			})
		})
	}
}
