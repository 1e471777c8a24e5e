// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// checkSecondReboot runs a scenario in which a client on node3 requests the second of two reboots. The scenario runs
// with and without a hang of the DC. In both cases, the function check receives the trace since the second request.
// It is called only if both clients have been told of a success, because the second request is allowed to fail.
func checkSecondReboot(t *testing.T, text string, check func(trace string) string) {
	t.Helper()
	for _, c := range [][2]string{{"control", ""}, {"scenario", "hang node=dc daemon=crmd for=40s after=500ms\n"}} {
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

// This test checks that two reboot requests do not start a series of reboots. The target has two outlets, and the second
// request arrives before the first reboot has ended. In the control case, the second request arrives afterward.
func TestOverlappingRebootsDoNotCauseARebootLoop(t *testing.T) {
	for _, c := range [][2]string{{"control", "60s"}, {"scenario", "8s"}} {
		t.Run(c[0], func(t *testing.T) {
			trace, failure := variant{text: `cluster nodes=5 token=3s boot-time=2s
remote
device kind=strips time=2s
resource name=web prefer=node5
fence node=node5 via=node4
fence node=node5 via=node3 after=` + c[1] + "\nwrite after=200s"}.play(t, 0)
			if failure != nil {
				t.Error(failure)
			}
			if n := strings.Count(trace, "node5 goes down"); n > 2 {
				t.Errorf("node5 was switched off %d times after two requests", n)
			}
		})
	}
}
