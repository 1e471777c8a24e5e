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

// This test checks that a restart of the executor does not shorten the controller's watchdog timeout, which here
// is much longer than SBD's timeout. The executor restarts while the controller is not feeding the watchdog. That
// can happen if the controller is restarting too, or is stopping resources after it has lost quorum.
func TestExecutorRestartDoesNotShortenTheControllersWatchdogTimeout(t *testing.T) {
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

// This test checks that a restart of the executor does not shorten SBD's watchdog timeout. Here SBD's timeout is
// much longer than the controller's timeout, so that the node can survive a stall of its storage. The executor
// restarts during such a stall.
func TestExecutorRestartDoesNotShortenTheSBDWatchdogTimeout(t *testing.T) {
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
