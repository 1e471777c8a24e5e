// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clocktest

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestManualClockFiresTimersInOrder(t *testing.T) {
	m := NewManual(time.Unix(0, 0))
	var got []time.Duration
	note := func() { got = append(got, m.Now()) }
	m.AfterFunc(3*time.Second, note)
	m.AfterFunc(time.Second, func() { note(); m.AfterFunc(time.Second, note) })
	stopped := m.AfterFunc(2500*time.Millisecond, note)
	if !stopped.Stop() || stopped.Stop() {
		t.Error("Stop must return true the first time only")
	}
	m.Advance(10 * time.Second)
	want := []time.Duration{time.Second, 2 * time.Second, 3 * time.Second}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if m.Now() != 10*time.Second || !m.Wall().Equal(time.Unix(10, 0)) {
		t.Errorf("clock shows %v, %v", m.Now(), m.Wall())
	}
}

func TestResettingTimerOfManualClockEmptiesChannel(t *testing.T) {
	m := NewManual(time.Unix(0, 0))
	tm := m.NewTimer(time.Second)
	m.Advance(time.Second)
	tm.Reset(time.Second)
	select {
	case <-tm.C():
		t.Error("the channel still holds a value from before Reset")
	default:
	}
	m.Advance(time.Second)
	select {
	case <-tm.C():
	default:
		t.Error("the channel holds no value although the timer expired")
	}
}
