// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
)

// This test checks that the watchdog device stays armed after it has rejected a timeout. The device accepts the
// SBD watcher's timeout. When the controller begins to use the device too, a shorter timeout is needed, and the
// device rejects that value. The device must stay armed because the other nodes still rely on SBD to fence this
// node.
func TestWatchdogStaysArmedIfDriverRejectsTimeout(t *testing.T) {
	for name, disksWork := range map[string]bool{"with disks": true, "without disks": false} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				armed, feed := true, m.Watchdog
				m.mu.Lock()
				m.Watchdog = func(timeout time.Duration) (string, error) {
					if armed = timeout >= 5*time.Second; !armed {
						_, _ = feed(0)
						return "", errBadTimeout
					}
					return feed(timeout)
				}
				m.mu.Unlock()
				if !disksWork {
					m.must(os.Remove(m.disk()))
				}
				m.advance(10*time.Second, nil, m.vouch)
				m.advance(10*time.Second, nil, m.vouch, func() {
					_, err := m.Feed(5 * time.Second)
					m.mu.Lock()
					defer m.mu.Unlock()
					if err == nil || !armed {
						m.t.Fatalf("the watchdog is armed: %t; the controller got the error %v", armed, err)
					}
				})
			})
		})
	}
}

// The other nodes rely on the watchdog until they have stored that it has failed, which an absent node cannot do.
func TestPreviousTimeoutStaysInForceIfDriverRejectsNewOne(t *testing.T) {
	for name, rejected := range map[string]time.Duration{"shorter": 2 * time.Second, "longer": 70 * time.Second} {
		for _, variables := range []sbd.Variables{nil, {"SBD_OPTS": "-n one"}} {
			t.Run(fmt.Sprintf("%s, SBD=%t", name, variables != nil), func(t *testing.T) {
				onMachine(t, func(m *machine) {
					if m.stop(); variables != nil {
						variables["SBD_DEVICE"] = m.disk()
					}
					m.must(m.startWith(variables))
					feed := m.Watchdog
					m.mu.Lock()
					m.Watchdog = func(timeout time.Duration) (string, error) {
						if timeout > 0 && timeout < 3*time.Second || timeout > time.Minute {
							_, _ = feed(0)
							return "", errBadTimeout
						}
						return feed(timeout)
					}
					m.mu.Unlock()
					m.advance(5*time.Second, nil, m.vouch, m.feed)
					m.advance(20*time.Second, nil, m.vouch, func() { _, _ = m.Feed(rejected) })
					m.advance(rejected+5*time.Second, "watchdog", m.vouch)
				})
			})
		}
	}
}
