// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that the watchdog still resets the node after a driver error. The controller's last attempt to
// feed the watchdog fails with that error. The controller then stops feeding the watchdog, as it does when its
// node is cut off from the cluster. The other nodes assume that such a node resets. The SBD watcher therefore must
// not keep feeding the watchdog, even though the controller's last attempt failed.
func TestWatchdogStillFiresAfterDriverError(t *testing.T) {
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
