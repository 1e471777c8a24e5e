// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// A client's power-off is postponed after its first outlet, and a client's reboot switches that outlet on again. When the
// power-off succeeds, the machine must be down. The controls use a cluster node, or omit the reboot.
func TestPowerOffOfRemoteNodeRepeatsAnOutletAfterReboot(t *testing.T) {
	const (
		powerOff = `cluster nodes=4 boot-time=10s
remote
device kind=strips level=1 time=1s
device kind=switch level=2 time=1s
resource name=web prefer=%[1]s
break-device device=switch how=hangs for=900s
break-device device=strips-b how=hangs for=10s after=1s
fence node=%[1]s action=off via=node1 after=1s
`
		reboot = "fence node=%[1]s via=node1 after=70s\n"
	)
	for _, c := range []struct{ name, node, text string }{
		{"control with a cluster node", "node3", powerOff + reboot},
		{"control without a reboot", "far", powerOff},
		{"scenario", "far", powerOff + reboot},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace, failure := variant{text: fmt.Sprintf(c.text, c.node)}.play(t, 0)
			before, _, succeeded := strings.Cut(trace, "Operation 'off' targeting "+c.node)
			if !succeeded {
				t.Fatalf("the power-off has not ended: %v", failure)
			}
			machine := fmt.Sprintf("%-5s ", c.node)
			if strings.LastIndex(before, machine+"boots") > strings.LastIndex(before, machine+"goes down") {
				t.Errorf("the power-off of %s has ended, but the machine is running", c.node)
			}
		})
	}
}

// A client's power-off is postponed after its first outlet, and a client's reboot switches that outlet on again. The DC
// is then shut down cleanly. When the power-off succeeds, the machine must be down. The controls keep the DC.
func TestNewDCRepeatsAnOutletThatWasSwitchedOnAgain(t *testing.T) {
	const (
		sameDC = `cluster nodes=4 boot-time=10s
remote
device kind=strips level=1 time=1s
device kind=switch level=2 time=1s
resource name=web prefer=%[1]s
break-device device=switch how=hangs for=900s
break-device device=strips-b how=hangs for=10s after=1s
fence node=%[1]s action=off via=node2 after=1s
fence node=%[1]s via=node2 after=70s
`
		newDC = sameDC + "shutdown node=dc for=20s after=20s\n"
	)
	for _, c := range []struct{ name, node, text string }{
		{"control with a cluster node", "node3", sameDC},
		{"control with a remote node", "far", sameDC},
		{"cluster node", "node3", newDC},
		{"remote node", "far", newDC},
	} {
		t.Run(c.name, func(t *testing.T) {
			trace, failure := variant{text: fmt.Sprintf(c.text, c.node)}.play(t, 0)
			before, after, ended := strings.Cut(trace, "Operation 'off' targeting "+c.node)
			if !ended {
				t.Fatalf("the power-off has not ended: %v", failure)
			}
			result, _, _ := strings.Cut(after, "\n")
			machine := fmt.Sprintf("%-5s ", c.node)
			isRunning := strings.LastIndex(before, machine+"boots") > strings.LastIndex(before, machine+"goes down")
			if isRunning && strings.Contains(result, ": success") {
				t.Errorf("the power-off of %s has succeeded, but the machine is running", c.node)
			}
			if failure != nil {
				t.Error(failure)
			}
		})
	}
}
