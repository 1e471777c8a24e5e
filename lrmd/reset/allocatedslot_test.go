// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"testing"

	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that SBD fencing does not report success if the target node is not reading its slot. The target
// node stops its cluster stack, leaves its resources running and frees its SBD slot. An administrator then
// allocates a new slot for the node. The node does not monitor the new slot, so a poison pill in that slot must
// not count as delivered.
func TestSBDFencingFailsIfTheTargetIsNotReadingItsSlot(t *testing.T) {
	for name, allocates := range map[string]bool{"slot stays free": false, "slot is allocated": true} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.detach()
				m.stop()
				m.stop = func() {}
				if allocates {
					// Ignore the error, because it is also safe if the allocation of the slot is refused.
					_ = disks.Allocate(m.t.Context(), clock.Runtime(), m.disk(), "one")
				}
				if m.sendPill() == nil && m.ended.Load() == nil {
					m.t.Error("the poison pill counts as delivered, but the node still runs its resources")
				}
			})
		})
	}
}
