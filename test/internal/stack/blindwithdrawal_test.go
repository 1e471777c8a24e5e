// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks how the cluster treats a node whose CIB daemon is down. During maintenance mode, the node must
// not be reset and must not stop its resource. After maintenance mode ends, the cluster must recover the resource.
// The test searches the simulation's trace, because the general checkers allow any fencing or stop on such a node.
func TestNodeWithoutCIBDaemonIsLeftAloneUntilMaintenanceEnds(t *testing.T) {
	for _, fencing := range []string{"device", "watchdog", "none"} {
		for _, node := range []string{"node1", "node2"} {
			for _, fault := range []string{"kill", "crash-loop"} {
				t.Run(fencing+"/"+node+"/"+fault, func(t *testing.T) {
					trace, failure := variant{text: "cluster fencing=" + fencing + "\n" +
						"resource name=web prefer=" + node + "\n" +
						fault + " node=" + node + " daemon=cibd for=4m\n" +
						"maintenance for=90s after=8s via=node3\n" +
						"write after=80s via=node3\n"}.play(t, 0)
					if failure != nil {
						t.Fatal(failure)
					}
					during, after, _ := strings.Cut(trace, "STEP write")
					for _, event := range []string{"goes down", "agent: stop of web"} {
						if strings.Contains(during, event) {
							t.Errorf("%q happened in maintenance mode", event)
						}
					}
					if !strings.Contains(after, "agent: start of web") {
						t.Error("web was not recovered after maintenance had ended")
					}
				})
			}
		}
	}
}
