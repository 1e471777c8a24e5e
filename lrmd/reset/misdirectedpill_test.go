// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
)

// This test checks that a delayed poison pill does not reset a node for which it was not meant. The write of a pill
// for node "three" stalls. The disk is then reformatted, and node "one" claims the slot that node "three" had. When
// the write completes, node "one" must keep running. In the control case, the disk is not reformatted.
func TestDelayedPoisonPillDoesNotResetNewOwnerOfSlot(t *testing.T) {
	for name, reformats := range map[string]bool{"control": false, "reformatted": true} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.stop()
				m.must(disks.Create(m.disk(), sbd.DefaultTimeouts(), true), disks.Allocate(m.t.Context(), m.boot, m.disk(), "three"))
				m.must(m.start())
				m.advance(time.Minute, nil, m.vouch)

				ctx, cancel := context.WithCancel(m.t.Context())
				devices := []string{m.disk()}
				sender := sbd.NewSender(sbd.Settings{Devices: devices, Node: "two"}, "three", sbd.Reset, 1, m.boot.Now())
				stalled := sender.Read((<-disks.Poll(ctx, m.boot, devices, "three")).Reading)
				cancel()
				if reformats {
					m.must(disks.Create(m.disk(), sbd.DefaultTimeouts(), true))
				}
				m.advance(time.Minute, nil, m.vouch)

				f, err := os.OpenFile(m.disk(), os.O_WRONLY, 0)
				m.must(err)
				_, err = f.WriteAt(stalled.Data, int64(stalled.Offset))
				m.must(err, f.Close())
				m.advance(5*time.Second, nil, m.vouch)
			})
		})
	}
}
