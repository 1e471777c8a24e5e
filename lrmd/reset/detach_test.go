// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/lrmd"
)

func (m *machine) sendPill() error {
	return disks.Send(m.t.Context(), clock.Runtime(), sbd.Settings{Devices: []string{m.disk()}}, "one", sbd.Reset)
}

func (m *machine) detach() {
	m.vouch()
	_, err := m.Vouch(lrmd.Standing{Left: true, Detached: true})
	m.must(err)
}

func (m *machine) restart() {
	m.stop()
	m.must(m.start())
}

// This test checks SBD fencing of a node whose cluster stack has been stopped. If the node has left resources
// running, the fencing must fail, because nothing would read the poison pill. If the node has no active resources,
// the fencing must succeed.
func TestSBDCannotFenceStoppedNodeWithActiveResources(t *testing.T) {
	leaveIdle := func(m *machine) {
		m.vouch()
		m.Vouch(lrmd.Standing{Left: true})
	}
	for name, tt := range map[string]struct {
		steps []func(*machine)
		fails bool
	}{
		"idle":                        {steps: []func(*machine){leaveIdle}},
		"detached":                    {steps: []func(*machine){(*machine).detach}, fails: true},
		"detached, executor restarts": {steps: []func(*machine){(*machine).detach, (*machine).restart}, fails: true},
		"detached, then idle":         {steps: []func(*machine){(*machine).detach, (*machine).restart, leaveIdle}},
	} {
		t.Run(name, func(t *testing.T) {
			onMachine(t, func(m *machine) {
				for _, step := range tt.steps {
					step(m)
				}
				m.stop()
				err := m.sendPill()
				if (err != nil) != tt.fails || err != nil && !strings.Contains(err.Error(), "has no slot") {
					m.t.Errorf("the poison pill ended with the error %v", err)
				}
				m.advance(time.Minute, nil)
			})
		})
	}
}

func TestRejoinedNodeObeysPoisonPill(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.detach()
		m.restart()
		m.vouch()
		m.restart()
		m.must(m.sendPill())
		m.advance(time.Second, "reset")
	})
}
