// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/lrmd"
)

// This test sends a poison pill to a slot that the target node has stopped monitoring. The pill must not count as
// delivered. The node leaves the cluster and starts again with different SBD settings. A peer that still uses the
// earlier settings then tries to fence the node, and the attempt must fail.
func TestPoisonPillIsNotDeliveredToFormerSlot(t *testing.T) {
	for name, change := range map[string]func(*machine) sbd.Variables{
		"new name": func(m *machine) sbd.Variables { return sbd.Variables{"SBD_DEVICE": m.disk(), "SBD_OPTS": "-n renamed"} },
		"no disks": func(*machine) sbd.Variables { return sbd.Variables{} },
		"new disk": func(m *machine) sbd.Variables {
			path := m.tree.Abs("/other")
			m.must(os.WriteFile(path, make([]byte, 1<<20), 0o600), disks.Create(path, sbd.DefaultTimeouts(), false))
			return sbd.Variables{"SBD_DEVICE": path, "SBD_OPTS": "-n one"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				m.restartWith(change(m))
				if err := m.sendPill(); err == nil {
					m.t.Error("the poison pill counts as delivered, although nothing watches its slot")
				}
				m.advance(time.Minute, nil)
			})
		})
	}
}

// This test checks that a node can still be fenced after SBD_DEVICE has been changed to a different path for the
// same disk.
func TestSBDFencingWorksAfterDiskPathChanges(t *testing.T) {
	onMachine(t, func(m *machine) {
		link := m.tree.Abs("/link")
		m.must(os.Symlink(m.disk(), link))
		m.restartWith(sbd.Variables{"SBD_DEVICE": link, "SBD_OPTS": "-n one"})
		m.advance(time.Minute, nil)
		m.must(m.sendPill())
		m.advance(time.Second, "reset")
	})
}

// This test checks that a node frees an old SBD slot only if the controller had confirmed the slot's name. Node
// "three" is misconfigured and monitors the slot of node "one". Node "three" then restarts with its correct name.
// The slot of node "one" must remain allocated.
func TestMisconfiguredNodeDoesNotFreeSlotOfPeer(t *testing.T) {
	onMachine(t, func(m *machine) {
		_, err := m.Vouch(lrmd.Standing{Slot: "three"})
		m.must(err)
		_, err = m.Vouch(lrmd.Standing{Left: true})
		m.stop()
		m.must(err, m.startWith(sbd.Variables{"SBD_DEVICE": m.disk(), "SBD_OPTS": "-n three"}))
		m.must(m.sendPill())
	})
}

// restartWith makes the node leave the cluster, and then starts its executor with the given settings.
func (m *machine) restartWith(v sbd.Variables) {
	m.vouch()
	_, err := m.Vouch(lrmd.Standing{Left: true})
	m.stop()
	m.must(err, m.startWith(v))
}
