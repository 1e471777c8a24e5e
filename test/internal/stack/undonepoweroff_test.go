// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

// checkPowerOff runs a scenario in which a client switches off a node, whose name replaces %[1]s in the text. It fails
// the test unless the request succeeds, and the machine is down by then.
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
		t.Run(c.name, func(t *testing.T) { checkPowerOff(t, c.text, c.node) })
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
		t.Run(c.name, func(t *testing.T) { checkPowerOff(t, c.text, c.node) })
	}
}

// The first outlet of a client's power-off answers late, and a client's reboot switches that outlet on again meanwhile.
// The power-off repeats the first outlet, which now hangs. The DC is then shut down cleanly. The new DC must not count
// the outlet as off. The controls keep the DC, or let the repeated run succeed.
func TestNewDCDoesNotTrustAnOutletWhoseRepetitionFailed(t *testing.T) {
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
