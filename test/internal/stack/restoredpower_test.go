// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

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

// This test checks that a new DC does not repeat a reboot whose devices have all succeeded. The former DC hangs before
// it has read the answer to the last "on" action. In the control case, it hangs during the first "on" action.
func TestNewDCDoesNotRepeatACompletedReboot(t *testing.T) {
	for _, cause := range [][2]string{
		{"lost node", "power-off node=node5 for=30m"},
		{"client request", "fence node=node5 via=node4"},
	} {
		for _, c := range [][2]string{{"control", "strips-a"}, {"scenario", "strips-b"}} {
			t.Run(cause[0]+"/"+c[0], func(t *testing.T) {
				trace := playRebootWithHungDC(t, "60s", cause[1], c[1])
				if n := strings.Count(trace, "the fence agent starts: off node5 with strips-b"); n != 1 {
					t.Errorf("node5 was switched off %d times, want 1", n)
				}
			})
		}
	}
}

// This test checks that both outlets are on after a reboot in which no device has failed. The former DC hangs during
// the last "on" action, and the target joins just after the new DC has taken over. In the control case, the DC
// hangs during the first "on" action.
func TestRebootLeavesNoOutletOffAfterDCChange(t *testing.T) {
	for _, c := range [][2]string{{"control", "strips-a"}, {"scenario", "strips-b"}} {
		t.Run(c[0], func(t *testing.T) {
			for _, bootTime := range []string{"20s", "21s", "22s", "23s", "24s"} {
				trace := playRebootWithHungDC(t, bootTime, "fence node=node5 via=node4", c[1])
				if strings.LastIndex(trace, "node5 strips-a is off") > strings.LastIndex(trace, "node5 strips-a is on") {
					t.Errorf("boot time %s: the outlet of node5 on strips-a stays off", bootTime)
				}
			}
		})
	}
}
