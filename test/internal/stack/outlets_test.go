// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// This test checks that a resumed DC does not report a fencing for which it has switched off only the last outlet.
// A remote node has two power supplies. The DC is paused once, while the second outlet is being switched off. Its
// successor completes the fencing and restores both outlets. The DC resumes during the delay of its own fencing.
// The pause outlasts the device's timeout, except in the control case.
func TestResumedDCDoesNotReportFencingAfterOnlyTheLastOutlet(t *testing.T) {
	const text = `cluster nodes=3
device kind=strips time=10s delay=1s action-limit=3
remote
resource name=web prefer=far
write
partition node=far for=30m
freeze node=dc on=switched after=2s for=`
	delayClusterNodes := func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			e.CreateAttr("value", "node1:150s;node2:150s;node3:150s")
		}
	}
	control := variant{text: text + "50s", edit: delayClusterNodes}
	faulty := variant{text: text + "90s", edit: delayClusterNodes}
	keepsGuarantees(t, control, faulty, func(trace string) string {
		_, late, found := strings.Cut(trace, "far   strips-b is on")
		if !found {
			return "the successor did not restore the outlets"
		}
		_, late, _ = strings.Cut(late, "far   boots")
		before, _, succeeded := strings.Cut(late, "for pacemaker-controld.1: success")
		if succeeded && !strings.Contains(before, "far   strips-a is off") {
			return "a second fencing succeeded, although the first outlet stayed on"
		}
		return ""
	})
}

// This test checks that a node that keeps rejoining does not keep a fencing level from its second outlet. A remote
// node of a two-node cluster loses power. It has two power supplies, and each switch takes 45 s. Node2 restarts its
// stack every 40 s.
func TestSecondOutletIsSwitchedWhileNodeKeepsRejoining(t *testing.T) {
	tier.RequireFull(t)
	const text = `cluster nodes=2
device kind=strips time=45s
remote
resource name=web prefer=far
write
power-off node=far for=60m
`
	restarts := strings.Repeat("shutdown node=node2 for=5s after=40s\n", 20)
	keepsGuarantees(t, variant{text: text}, variant{text: text + restarts}, func(trace string) string {
		before, _, found := strings.Cut(trace, "the fence agent starts: off far with strips-b")
		// The level may begin again once. Node2's attempts are ignored, because its own shutdown ends them.
		if n := strings.Count(before, "node1 the fence agent starts: off far with strips-a"); !found || n > 2 {
			return fmt.Sprintf("node1 switched the first outlet off %d times before the second one", n)
		}
		return ""
	})
}

// playRebootWithHungDC reboots node5, which has two power outlets, and returns the trace. The DC's controller hangs
// while the given outlet is being switched on again.
func playRebootWithHungDC(t *testing.T, bootTime, trigger, outlet string) string {
	t.Helper()
	text := fmt.Sprintf(`cluster nodes=5 token=3s boot-time=%s
device kind=strips time=2s
resource name=web prefer=node5
%s
`, bootTime, trigger)
	if outlet == "strips-b" {
		text += "write on=unfence\n"
	}
	trace, failure := variant{text: text + "hang node=dc daemon=crmd for=40s on=unfence after=500ms"}.play(t, 0)
	if failure != nil {
		t.Error(failure)
	}
	return trace
}

// This test checks that both outlets are on after a reboot in which no device has failed. The former DC hangs during
// the last "on" action, and the target joins just after the new DC has taken over. In the control case, the DC
// hangs during the first "on" action.
func TestRebootLeavesNoOutletOffAfterDCChange(t *testing.T) {
	for _, c := range sample([][2]string{{"control", "strips-a"}, {"scenario", "strips-b"}}) {
		t.Run(c[0], func(t *testing.T) {
			for _, bootTime := range sample([]string{"20s", "21s", "22s", "23s", "24s"}) {
				trace := playRebootWithHungDC(t, bootTime, "fence node=node5 via=node4", c[1])
				if strings.LastIndex(trace, "node5 strips-a is off") > strings.LastIndex(trace, "node5 strips-a is on") {
					t.Errorf("boot time %s: the outlet of node5 on strips-a stays off", bootTime)
				}
			}
		})
	}
}

// checkSecondReboot runs a scenario in which a client on node3 requests the second of two reboots. The scenario runs
// with and without a hang of the DC. In both cases, the function check receives the trace since the second request.
// It is called only if both clients have been told of a success, because the second request is allowed to fail.
func checkSecondReboot(t *testing.T, text string, check func(trace string) string) {
	t.Helper()
	for _, c := range sample([][2]string{{"control", ""}, {"scenario", "hang node=dc daemon=crmd for=40s after=500ms\n"}}) {
		t.Run(c[0], func(t *testing.T) {
			trace, failure := variant{text: text + c[1] + "write after=200s"}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			_, trace, found := strings.Cut(trace, " via=node3")
			if !found {
				t.Fatal("the second reboot was not requested")
			}
			successes := 0
			for line := range strings.Lines(trace) {
				if strings.Contains(line, "node3 crmd: Operation 'reboot'") && strings.Contains(line, "stonith_admin: success") {
					successes++
				}
			}
			if problem := check(trace); successes == 2 && problem != "" {
				t.Errorf("both reboots have succeeded, but %s", problem)
			}
		})
	}
}

// This test checks that a new DC does not confirm a reboot request with the result of an earlier reboot. The target is
// a remote node with two outlets. It boots when the first reboot switches its first outlet on, and the "on" action of the
// second outlet is slow. A client requests another reboot 23 s after that boot. The DC hangs before the slow action ends.
func TestNewDCDoesNotConfirmALaterRebootWithACompletedLevel(t *testing.T) {
	checkSecondReboot(t, `cluster nodes=5 token=3s boot-time=2s
remote
device kind=strips time=2s
resource name=web prefer=far
fence node=far via=node4
break-device device=strips-b how=slow for=5s on=unfence
fence node=far via=node3 after=28s
`, func(trace string) string {
		if !strings.Contains(trace, "far   goes down") {
			return "the machine has kept running since before the second request"
		}
		return ""
	})
}

// This test checks that two successful reboots leave both outlets on. The second reboot is requested during the last
// "on" action of the first one, and switches the first outlet off. The DC hangs before either action ends.
func TestSecondRebootLeavesNoOutletOffAfterDCChange(t *testing.T) {
	checkSecondReboot(t, `cluster nodes=5 token=3s boot-time=60s
device kind=strips time=5s
resource name=web prefer=node5
fence node=node5 via=node4
write on=unfence
fence node=node5 via=node3 on=unfence after=1s
`, func(trace string) string {
		if strings.LastIndex(trace, "node5 strips-a is off") > strings.LastIndex(trace, "node5 strips-a is on") {
			return "the outlet of node5 on strips-a stays off"
		}
		return ""
	})
}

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
	for _, c := range sample([]struct{ name, node, text string }{
		{"control with a cluster node", "node3", powerOff + reboot},
		{"control without a reboot", "far", powerOff},
		{"scenario", "far", powerOff + reboot},
	}) {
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
	for _, c := range sample([]struct{ name, node, text string }{
		{"control with a cluster node", "node3", sameDC},
		{"control with a remote node", "far", sameDC},
		{"cluster node", "node3", newDC},
		{"remote node", "far", newDC},
	}) {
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
	for _, node := range sample([]string{"far", "node3"}) {
		for _, c := range sample([]struct{ name, text string }{
			{"control with the same DC", begin + hang},
			{"control with a working outlet", begin + newDC},
			{"scenario", begin + hang + newDC},
		}) {
			t.Run(node+"/"+c.name, func(t *testing.T) { checkPowerOff(t, c.text, node) })
		}
	}
}
