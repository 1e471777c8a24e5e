// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
)

// The controller's timeout is much longer than SBD's. The executor restarts while the controller is not feeding, for
// example because it is restarting too, or is stopping resources without quorum. The restart must not shorten the
// controller's timeout.
func TestExecutorRestartKeepsTheControllersDeadline(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.advance(5*time.Second, nil, m.vouch, func() { m.Feed(30 * time.Second) })
		for range 2 {
			m.stop()
			m.must(m.start())
			m.advance(12*time.Second, nil)
		}
		m.advance(5500*time.Millisecond, "watchdog")
	})
}

// SBD's timeout is much longer than the controller's, so that the storage may stall. The executor restarts during
// such a stall. The restart must not shorten SBD's timeout.
func TestExecutorRestartKeepsTheSBDDeadline(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.stop()
		slow := sbd.Timeouts{Watchdog: 30 * time.Second, Allocate: time.Second, Loop: time.Second, MsgWait: time.Minute}
		m.must(disks.Create(m.disk(), slow, true), m.start())
		m.advance(5*time.Second, nil, m.vouch, m.feed)
		m.must(os.Remove(m.disk()))
		m.stop()
		m.must(m.start())
		m.advance(25*time.Second, nil, m.feed)
		for range 10 {
			m.feed()
			<-time.After(500 * time.Millisecond)
		}
		if synctest.Wait(); m.ended.Load() == nil { // The SBD watcher may reset the machine before the watchdog does.
			t.Error("the restart has postponed the reset")
		}
	})
}
