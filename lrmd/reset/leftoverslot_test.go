// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
)

// This test checks that a node obeys a poison pill during startup, even if one of its three
// SBD disks still has an old slot for the node. The scenario is:
//   - The node stops its cluster stack and leaves its resources running.
//   - It frees its slots on two disks. The third disk is unavailable, so that slot remains.
//   - A peer begins to fence the node, and then the node's stack starts again.
//   - The node claims new slots on the first two disks, and the peer writes pills to them.
//
// The node must act on those pills itself, because its watchdog is not armed yet.
func TestPoisonPillIsObeyedAtStartupDespiteStaleSlot(t *testing.T) {
	for name, leftover := range map[string]bool{"all slots are freed": false, "one slot is left": true} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				devices := []string{m.disk(), m.tree.Abs("/second"), m.tree.Abs("/third")}
				for _, path := range devices[1:] {
					m.must(os.WriteFile(path, make([]byte, 1<<20), 0o600), disks.Create(path, sbd.DefaultTimeouts(), false))
					m.moreDisks += ";" + path
				}
				m.restart()
				m.advance(5*time.Second, nil, m.vouch)
				m.detach()
				if leftover {
					m.must(os.Rename(devices[2], m.tree.Abs("/away")))
				}
				m.stop()
				m.stop = func() {}
				if leftover {
					m.must(os.Rename(m.tree.Abs("/away"), devices[2]))
				}
				survived := make(chan bool, 1)
				go func() {
					err := disks.Send(m.t.Context(), m.boot, sbd.Settings{Devices: devices, Node: "two"}, "one", sbd.Reset)
					survived <- err == nil && m.ended.Load() == nil
				}()
				m.advance(time.Second, nil)
				_ = m.start() // The executor's startup fails if the node resets itself.
				if <-survived {
					m.advance(time.Minute, nil)
					m.t.Error("the poison pill counts as delivered, but the node still runs its resources a minute later")
				}
			})
		})
	}
}
