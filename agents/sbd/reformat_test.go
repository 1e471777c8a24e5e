// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"testing"
	"time"
)

// An administrator reformats the disk with shorter timeouts and allocates the slots by hand. One
// node keeps running with the old, longer watchdog timeout, and then hangs. A sender must not
// report that node as fenced before its watchdog has fired.
func TestFencingWaitsForOldTimeoutAfterReformat(t *testing.T) {
	w := newSimCluster(1, 1)
	n := w.nodes[1]
	w.disks[0] = image(Timeouts{Watchdog: time.Minute, Allocate: 2 * second, Loop: second, MsgWait: 2 * time.Minute})
	n.selfFence("reboot")
	n.boot()
	w.nodes[0].healthy, n.healthy = true, true
	w.advance(time.Minute)

	w.disks[0] = image(DefaultTimeouts())
	table, _ := Parse(w.disks[0], sector)
	claim, err := table.Claim(n.settings.Node)
	wantError(t, err, "")
	copy(w.disks[0][claim.Offset:], claim.Data)
	w.advance(time.Minute)

	n.Pause()
	if err := w.deliver(Reset); len(w.violations) > 0 {
		t.Error(err, w.violations)
	}
}
