// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// checkPowerOff runs a scenario in which a client asks the cluster to power off the given node. The node's name
// replaces %[1]s in the scenario's text. The test fails unless the request succeeds and the machine is down at the
// time of that success.
func checkPowerOff(t *testing.T, text, node string) {
	t.Helper()
	trace, failure := variant{text: fmt.Sprintf(text, node)}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	before, after, _ := strings.Cut(trace, "Operation 'off' targeting "+node)
	if result, _, _ := strings.Cut(after, "\n"); !strings.Contains(result, ": success") {
		t.Fatalf("the power-off has not succeeded: %q", result)
	}
	machine := fmt.Sprintf("%-5s ", node)
	if strings.LastIndex(before, machine+"boots") > strings.LastIndex(before, machine+"goes down") {
		t.Errorf("the power-off of %s has succeeded, but the machine is running", node)
	}
}

// This test checks a power-off request that overlaps with a reboot request. If the reboot switches an outlet on again,
// the cluster must switch that outlet off a second time. The target is a remote node with two power outlets. A client
// requests a power-off, which switches off the first outlet and is then postponed. Meanwhile, a client requests a
// reboot, which switches the first outlet on again. When the power-off finally succeeds, the machine must be down. One
// control case uses a cluster node instead of a remote node, and the other control case omits the reboot.
func TestPowerOffIsRepeatedAfterInterveningReboot(t *testing.T) {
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
		t.Run(c.name, func(t *testing.T) { checkPowerOff(t, c.text, c.node) })
	}
}

// This test checks a power-off request that a new DC has to finish. If an outlet has been switched on again in the
// meantime, the new DC must switch it off a second time. The target has two power outlets. A client requests a
// power-off, which switches off the first outlet and is then postponed. Meanwhile, a client requests a reboot, which
// switches the first outlet on again. The DC then shuts down cleanly, and another node becomes the DC. When the
// power-off finally succeeds, the machine must be down. In the control cases, the DC does not change.
func TestNewDCSwitchesOutletOffAgainAfterReboot(t *testing.T) {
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
		t.Run(c.name, func(t *testing.T) { checkPowerOff(t, c.text, c.node) })
	}
}

// This test checks that a new DC does not treat a power outlet as off after the last "off" command for that outlet
// has hung. A client requests a power-off, and the device for the target's first outlet answers late. Meanwhile, a
// client requests a reboot, which switches that outlet on again. The DC therefore sends a second "off" command for
// the outlet, and this command hangs. The DC then shuts down cleanly. In the control cases, either the DC does not
// change or the second command succeeds.
func TestNewDCDoesNotAssumeThatAHungPowerOffSucceeded(t *testing.T) {
	const (
		begin = `cluster nodes=4 boot-time=10s
remote
device kind=strips level=1 time=1s action-limit=-1
resource name=web prefer=%[1]s
break-device device=strips-a how=late for=3s after=1s
fence node=%[1]s action=off via=node2 after=1s
fence node=%[1]s via=node2 after=5s
`
		hang  = "break-device device=strips-a how=hangs for=30s after=12s\n"
		newDC = "shutdown node=dc for=20s after=20s\n"
	)
	for _, node := range []string{"far", "node3"} {
		for _, c := range []struct{ name, text string }{
			{"control with the same DC", begin + hang},
			{"control with a working outlet", begin + newDC},
			{"scenario", begin + hang + newDC},
		} {
			t.Run(node+"/"+c.name, func(t *testing.T) { checkPowerOff(t, c.text, node) })
		}
	}
}
