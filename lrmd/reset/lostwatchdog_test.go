// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/lrmd"
)

// This test checks that the cluster does not keep relying on SBD after the watchdog device has disappeared. The
// executor is stopped a minute after the device disappears. By then, the executor must have reset the node or
// reported that SBD cannot fence the node. Like the controller, the test ignores any report that comes with an
// error.
func TestSBDIsNotReliedOnAfterWatchdogDisappears(t *testing.T) {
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
