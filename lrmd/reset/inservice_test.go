// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"maps"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/lrmd"
)

// addSBD restarts the executor of a node in service with a newly formatted disk and further settings. It checks that the
// executor starts at once.
func (m *machine) addSBD(more sbd.Variables) {
	m.t.Helper()
	m.stop()
	m.inService = true
	v := sbd.Variables{"SBD_DEVICE": m.disk(), "SBD_OPTS": "-n one"}
	maps.Copy(v, more)
	m.must(disks.Create(m.disk(), sbd.DefaultTimeouts(), true))
	began := time.Now()
	m.must(m.startWith(v))
	if took := time.Since(began); took > 0 {
		m.t.Errorf("the executor took %v to start", took)
	}
}

func (m *machine) wantWatcher(slot, want string) {
	m.t.Helper()
	if got, err := m.Vouch(lrmd.Standing{Sound: true, Slot: slot}); got != want || err != nil {
		m.t.Errorf("the watcher for slot %q is %q (error %v), want %q", slot, got, err, want)
	}
}

func TestNodeInServiceIgnoresStartDelay(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.addSBD(sbd.Variables{"SBD_DELAY_START": "60"})
		m.advance(5*time.Second, nil)
		m.wantWatcher("one", "lrmd")
	})
}

func TestNodeInServiceRunsWithoutSBDUntilItsDiskAppears(t *testing.T) {
	onMachine(t, func(m *machine) {
		late := m.tree.Abs("/late")
		m.addSBD(sbd.Variables{"SBD_DEVICE": late})
		m.advance(10*time.Second, nil, m.feed)
		m.Feed(0)
		m.advance(5*time.Minute, nil)
		m.wantWatcher("one", lrmd.WrongSlot)
		if _, err := os.Stat(m.tree.Abs(stateFile)); err == nil {
			m.t.Error("the next executor would resume a watcher that has never started")
		}
		m.must(os.Rename(m.disk(), late))
		m.advance(5*time.Second, nil)
		m.wantWatcher("one", "lrmd")
		m.must(disks.Send(m.t.Context(), m.boot, sbd.Settings{Devices: []string{late}}, "one", sbd.Off))
		m.advance(time.Second, "off")
	})
}

func TestNodeInServiceSurvivesInvalidSBDSettings(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.addSBD(sbd.Variables{"SBD_DELAY_START": "soon"})
		m.advance(time.Minute, nil)
		m.wantWatcher("one", "")
	})
}

func TestAddingSBDDoesNotStarveTheControllersWatchdog(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.stop()
		m.must(m.startWith(nil))
		m.feed()
		m.addSBD(sbd.Variables{"SBD_DEVICE": m.tree.Abs("/missing")})
		m.advance(time.Minute, nil, m.feed)
	})
}
