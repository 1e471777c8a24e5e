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

// This test checks that a sender overwrites a poison pill that is addressed to a former owner
// of the target's slot. The target ignores a pill that is addressed to another node, so the
// sender must not count that pill as delivered.
func TestSenderOverwritesPoisonPillAddressedToAnotherNode(t *testing.T) {
	diskOf := func(node string) ([]byte, func() Reading) {
		disk := image(DefaultTimeouts())
		read := func() Reading {
			table, err := Parse(disk, sector)
			return Reading{Table: table, Err: err}
		}
		claim, err := read().Claim(node)
		wantError(t, err, "")
		copy(disk[claim.Offset:], claim.Data)
		return disk, read
	}
	settings := Settings{Devices: []string{"/a"}, Node: "sender"}
	for former, wantsWrite := range map[string]bool{"ONE": false, "three": true} {
		_, readFormer := diskOf(former)
		stalled := NewSender(settings, former, Reset, 1, 0).Read(readFormer())
		disk, read := diskOf("one")
		sender := NewSender(settings, "one", Reset, 100, 0)
		sender.Read(read())
		copy(disk[stalled.Offset:], stalled.Data)
		if writes := sender.Read(read()) != nil; writes != wantsWrite {
			t.Errorf("with a pill for %s in the slot, the sender writes again: %v, want %v", former, writes, wantsWrite)
		}
	}
}
