// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"fmt"
	"strings"
	"testing"
)

func TestFencingIsNotRepeatedAfterMessagingDaemonRestarts(t *testing.T) {
	// If the fence device takes 5s, the fence agent finishes long after messagingd has restarted. If the device takes
	// 1s, the agent finishes at about the time of the restart.
	for _, fenceTime := range []string{"5s", "1s"} {
		v := variant{text: "cluster nodes=4 fence-time=" + fenceTime + "\nresource name=web prefer=node4\n" +
			"power-off node=node4\nkill node=peer daemon=messagingd on=fence after=1s"}
		for timing := range 4 {
			trace, failure := v.play(t, timing)
			if runs := strings.Count(trace, "the fence agent starts: reboot node4"); failure != nil || runs != 1 {
				t.Errorf("timing %d: %d fence agents ran, failure: %v\n%s", timing, runs, failure, v.text)
			}
		}
	}
}

// This test checks that several stored fencing scenarios violate no guarantee. It runs each scenario with different
// seeds for the random delays.
func TestFencingScenariosStaySafeWithVariedTiming(t *testing.T) {
	for _, name := range []string{
		"slow-fence-agent-resets-a-node-that-booted-after-a-shutdown",
		"client-is-cut-off-during-its-fencing",
		"client-repeats-an-abandoned-fencing",
		"new-dc-is-elected-while-a-fence-agent-runs",
		"isolated-target-fails-its-own-fencing",
	} {
		text := strings.Replace(loadScenario(t, name).String(), " timing=695", "", 1)
		for timing := 1; timing <= 4; timing++ {
			t.Run(fmt.Sprint(name, "/", timing), func(t *testing.T) {
				if _, failure := (variant{text: text}).play(t, timing); failure != nil {
					t.Error(failure)
				}
			})
		}
	}
}
