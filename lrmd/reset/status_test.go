// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/lrmd"
)

func TestStatusFollowsWatchdogAndDisks(t *testing.T) {
	onMachine(t, func(m *machine) {
		check := func(when string, want Status) {
			t.Helper()
			m.mu.Lock() // A slow driver holds the lock, and Status must not wait for it.
			defer m.mu.Unlock()
			if d := cmp.Diff(want, m.Status()); d != "" {
				t.Errorf("%s: %s", when, d)
			}
		}
		timeouts := sbd.DefaultTimeouts()
		healthy := Status{Timeout: timeouts.Watchdog, Disks: []DiskStatus{{m.disk(), true, timeouts}}}
		m.advance(10*time.Second, nil, m.vouch)
		check("at first", healthy)

		m.must(os.Rename(m.disk(), m.disk()+".away"))
		m.advance(2*time.Second, nil, m.vouch)
		check("without the disk", Status{Timeout: timeouts.Watchdog, Disks: []DiskStatus{{Device: m.disk()}}})
		m.must(os.Rename(m.disk()+".away", m.disk()))
		m.advance(2*time.Second, nil, m.vouch)
		check("after the disk's return", healthy)

		m.Vouch(lrmd.Standing{Left: true})
		m.stop()
		check("after leaving the cluster", Status{})
	})
}

func TestStatusReportsFailingWatchdog(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.mu.Lock()
		m.Watchdog = func(time.Duration) (string, error) { return "", errors.New("no such device") }
		m.mu.Unlock()
		m.advance(time.Second, nil)
		if s := m.Status(); !s.Failing || s.Timeout != 0 {
			t.Errorf("got %+v", s)
		}
	})
}

func TestStatusReportsDiskWhoseReadDoesNotReturn(t *testing.T) {
	onMachine(t, func(m *machine) {
		g := &Guard{Clock: m.boot}
		g.published.setDevices([]string{"disk"})
		header := sbd.Header{Timeouts: sbd.DefaultTimeouts(), Slots: sbd.MaxSlots, SectorSize: 512}
		g.published.setReading(sbd.Reading{Header: header, Ended: m.boot.Now()}, time.Second)
		for _, readable := range []bool{true, false} {
			m.advance(4*time.Second, nil)
			if got := g.Status().Disks[0]; got.Readable != readable {
				t.Errorf("got %+v, want readable=%t", got, readable)
			}
		}
	})
}
