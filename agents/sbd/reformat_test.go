// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"testing"
	"time"
)

// This test checks that a sender does not report a node as fenced too early after the disk has been reformatted.
// An administrator reformats the disk with shorter timeouts and allocates the node's slot by hand. The node keeps
// running with the old, longer watchdog timeout, and then hangs. The sender must not report success before the
// node's watchdog has fired.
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
