// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencer

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/fence"
	"github.com/quorate/quorate/internal/clock"
)

// This test checks that a single-host fence device is not used if its "list" action fails. A single-host device
// ignores the requested target and always switches the same machine. Only the "list" action can confirm that this
// machine is the target.
func TestSingleHostFenceDeviceIsNotUsedIfItsListActionFails(t *testing.T) {
	all := []string{"list", "status", "off", "reboot"}
	for name, c := range map[string]struct {
		agent  string
		info   fence.Info
		params map[string]string
	}{
		"plugin":                        {"external/ipmi", fence.Info{Actions: all}, map[string]string{"hostname": "node1"}},
		"plugin with a network port":    {"apcmastersnmp", fence.Info{Target: "port", Actions: all}, nil},
		"agent with a fixed plug":       {"fence_pdu", fence.Info{Target: "plug", Actions: all}, map[string]string{"plug": "1"}},
		"agent with a fixed port":       {"fence_pdu", fence.Info{Target: "plug", Actions: all}, map[string]string{"port": "1"}},
		"agent that is given no target": {"fence_pdu", fence.Info{Target: "plug", Actions: all}, map[string]string{"pcmk_host_argument": "none"}},
		"agent without plug and status": {"fence_bmc", fence.Info{Actions: []string{"list", "reboot"}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := &fakeAgents{info: c.info, answers: map[string][]agents.Result{"list": {broken}}}
				d := fenceDevice(c.params)
				d.Agent = c.agent
				err := (&Fencer{Class: a, Clock: clock.Runtime()}).Fence(t.Context(), d, "reboot", "node2", time.Minute)
				if err == nil || slices.Contains(a.ran, "reboot") {
					t.Errorf("it ran %q: %v", a.ran, err)
				}
			})
		})
	}
}
