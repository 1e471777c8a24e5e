// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that "stonith_admin --confirm" prints a warning if its argument is not the
// name of a node. Node3 is lost and its fencing fails, so an administrator confirms the
// fencing by hand, but uses a wrong name. In the control case, the administrator uses the
// correct name.
func TestConfirmingAnUnknownNodePrintsAWarning(t *testing.T) {
	for title, target := range map[string]string{"control": "node3", "unknown name": "node3.example.com"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_map="node1:1;node2:2;node3:3"`+"\n")
			c.write("broken-a", 0o644, "")
			c.powerOff(3)
			c.awaitText("node1.log", "fencing failed")
			out := c.run(1, "stonith_admin --confirm "+target)
			if strings.Contains(out, "there is no node named "+target) != (target != "node3") {
				t.Errorf("the command must warn only of an unknown name, but it printed %q", out)
			}
		})
	}
}
