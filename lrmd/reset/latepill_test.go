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

// fenceDuringWriteStall sends a poison pill while writes to the last disk stall. The returned function ends the stall.
func (m *machine) fenceDuringWriteStall(devices []string) (endStall func()) {
	ctx, cancel := context.WithCancel(m.t.Context())
	defer cancel()
	last := len(devices) - 1
	sender := sbd.NewSender(sbd.Settings{Devices: devices, Node: "two"}, "one", sbd.Reset, 1, m.boot.Now())
	var stalled *sbd.Write
	for turn := range disks.Poll(ctx, m.boot, devices, "one") {
		if write := sender.Read(turn.Reading); turn.Disk == last && write != nil {
			stalled = write
		} else {
			turn.Then(write, sbd.Tick)
		}
		if done, err := sender.Done(m.boot.Now()); done {
			m.must(err)
			break
		}
	}
	return func() {
		f, err := os.OpenFile(devices[last], os.O_WRONLY, 0)
		m.must(err)
		_, err = f.WriteAt(stalled.Data, int64(stalled.Offset))
		m.must(err, f.Close())
	}
}

// This test checks that a node ignores a delayed poison pill from a fencing operation that has already completed.
// The fencing succeeds after the pill has been written to two of three disks, while the write to the third disk
// stalls. That write completes either before the node boots again or after the node has rejoined. In neither case
// may the pill reset the node a second time.
func TestDelayedPoisonPillIsIgnoredAfterFencingCompletes(t *testing.T) {
	for name, late := range map[string]bool{"stall ends before the boot": false, "stall ends after the join": true} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				devices := []string{m.disk(), m.tree.Abs("/second"), m.tree.Abs("/third")}
				for _, path := range devices[1:] {
					m.must(os.WriteFile(path, make([]byte, 1<<20), 0o600), disks.Create(path, sbd.DefaultTimeouts(), false))
					m.moreDisks += ";" + path
				}
				m.restart()
				m.stop() // No controller has run, so the next executor behaves as if the node had rebooted.
				endStall := m.fenceDuringWriteStall(devices)
				if !late {
					endStall()
				}
				m.must(m.start())
				m.advance(2*time.Minute, nil, m.vouch)
				if late {
					endStall()
				}
				m.advance(time.Minute, nil, m.vouch)
			})
		})
	}
}
