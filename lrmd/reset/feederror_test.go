// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"syscall"
	"testing"
	"time"
)

// The controller's last feed before a network partition fails with a driver error. The other nodes still
// expect this node to reset, so the SBD watcher must not go on feeding the watchdog without the controller.
func TestWatchdogStillFiresAfterControllerFeedFails(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.advance(5*time.Second, nil, m.feed, m.vouch)
		fails, feed := true, m.Watchdog
		m.mu.Lock()
		m.Watchdog = func(timeout time.Duration) (string, error) {
			if fails {
				fails = false
				return "", syscall.EIO
			}
			return feed(timeout)
		}
		m.mu.Unlock()
		if _, err := m.Feed(4 * time.Second); err == nil {
			t.Error("the driver's error was not reported")
		}
		m.advance(4500*time.Millisecond, "watchdog")
	})
}
