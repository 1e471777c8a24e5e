// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
)

// wereBothOutletsOff reports whether the log of outletAgent shows a moment at which the strips "a" and "b" had both
// switched node3 off.
func wereBothOutletsOff(log string) bool {
	isOff := map[string]bool{}
	for line := range strings.Lines(log) {
		if f := strings.Fields(line); len(f) == 3 && f[2] == "node3" {
			isOff[f[0]] = f[1] == "off"
		}
		if isOff["a"] && isOff["b"] {
			return true
		}
	}
	return false
}

// This test checks that a node without quorum does not switch its own power outlet back on
// while the majority is fencing it. Node3 is isolated, and gets power from two power strips.
// After the first strip has switched node3's outlet off, an administrator runs "stonith_admin
// --unfence node3" on node3. The service may move only if both outlets have been off at the
// same time.
func TestInquorateNodeCannotRestoreItsOwnPower(t *testing.T) {
	for _, title := range []string{"control", "scenario"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive strip-a stonith:fence_outlets params unit=a pcmk_host_list="node1 node2 node3"
primitive strip-b stonith:fence_outlets params unit=b pcmk_host_list="node1 node2 node3"
fencing_topology strip-a,strip-b
property no-quorum-policy=freeze`)
			c.write("stall-b", 0o644, "")
			c.dropPackets("ip saddr . ip daddr { 127.0.0.13 . 127.0.0.11, 127.0.0.13 . 127.0.0.12, " +
				"127.0.0.11 . 127.0.0.13, 127.0.0.12 . 127.0.0.13 }")
			c.awaitText("calls.log", "b off node3")
			c.awaitOutput(3, "crm_mon -1", "Current DC: node3")
			if title == "scenario" {
				out, err := c.try(3, "stonith_admin --unfence node3")
				t.Logf("the command printed %q (error: %v)", out, err)
			}
			c.check(os.Remove(c.path("stalled-b")))
			c.awaitText("actions.log", "start node1")
			if log := c.read("outlets.log"); !wereBothOutletsOff(log) {
				t.Errorf("the service was recovered and is active on %v, but node3 never lost both supplies:\n%s", c.activeNodes(), log)
			}
		})
	}
}
