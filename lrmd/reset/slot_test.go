// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"testing"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that the executor reports a mismatch between the SBD slot that it monitors and the slot that
// fence devices write to. After a change of host name, the executor monitors a new slot, while fence devices still
// write to the old slot. A poison pill in the old slot would count as delivered but would never be read.
func TestExecutorReportsMismatchedSBDSlot(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.must(disks.Allocate(m.t.Context(), clock.Runtime(), m.disk(), "former"))
		m.must(disks.Send(m.t.Context(), clock.Runtime(), sbd.Settings{Devices: []string{m.disk()}}, "former", sbd.Reset))
		m.advance(sbd.DefaultTimeouts().MsgWait, nil)
		for slot, want := range map[string]string{"former": lrmd.WrongSlot, "One": "lrmd", "": "lrmd"} {
			if got, err := m.Vouch(lrmd.Standing{Slot: slot}); got != want || err != nil {
				t.Errorf("the watcher of slot %q is %q, want %q (error: %v)", slot, got, want, err)
			}
		}
	})
}
