// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package outage

import (
	"testing"
	"time"
)

func TestOutageEndsAfterSingleDaemonRestart(t *testing.T) {
	var d Tracker
	d.Down(10*time.Second, Disconnected)
	d.Up(11*time.Second, Disconnected)
	if got := d.Length(15 * time.Second); got != time.Second {
		t.Errorf("length is %v soon after the restart, want 1s", got)
	}
	if d.Ongoing(11*time.Second + Stable) {
		t.Error("the outage does not end")
	}
}

func TestRepeatedDaemonCrashesCountAsOneOutage(t *testing.T) {
	var d Tracker
	for now := time.Duration(0); now <= 20*time.Second; now += 2 * time.Second {
		d.Failed(now)
	}
	if got := d.Length(21 * time.Second); got != 20*time.Second {
		t.Errorf("length is %v, want 20s", got)
	}
}

func TestDaemonCountsAsDownUntilItIsConnectedAndResponsive(t *testing.T) {
	var d Tracker
	d.Down(0, Disconnected)
	d.Down(time.Second, Silent)
	d.Up(2*time.Second, Silent)
	if got := d.Length(time.Minute); got != time.Minute {
		t.Errorf("length is %v, want 1m", got)
	}
}

// This test checks that a daemon does not count as failing if the controller has reconnected
// to it but has not pinged it yet. Once the controller has reconnected to a repaired daemon,
// the node starts resources immediately, without waiting for the next ping.
func TestReconnectedDaemonGetsTimeToAnswerPing(t *testing.T) {
	var d Tracker
	d.Down(0, Disconnected)
	d.Down(2*time.Second, Silent)
	d.Up(30*time.Second, Disconnected)
	if d.IsFailing(30 * time.Second) {
		t.Error("the daemon is failing just after the controller has reconnected")
	}
	if !d.IsFailing(34 * time.Second) {
		t.Error("the daemon is not failing although it still answers no ping")
	}
	d.Down(31*time.Second, Disconnected)
	d.Up(31500*time.Millisecond, Disconnected)
	if !d.IsFailing(31 * time.Second) {
		t.Error("the daemon is not failing although it has crashed again")
	}
}
