// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// This test checks that a promoted instance stays stopped after a crash if its monitor has
// on-fail=stop. The policy must apply even if the demotion that follows the crash reports "not
// running". In the control case, the demotion reports success.
func TestOnFailStopPolicyAppliesToCrashedPrimary(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, hookedService+"op monitor interval=1s role=Promoted on-fail=stop\nclone db svc meta promotable=true")
		c.setPromotionScore(3, "100")
		c.awaitCreation("promoted-node3")
		c.awaitIdle(1)
		if !faulty {
			c.write("hook-demote-node3", 0o644, "exit 0\n")
		}
		c.write("actions.log", 0o644, "")
		c.check(os.Remove(c.path("active-node3")))
		c.awaitText("actions.log", "demote node3")
		c.pause(10 * time.Second)
		if strings.Contains(c.read("actions.log"), "start node3") {
			t.Errorf("the instance was started again:\n%s", c.run(1, "crm_mon -1rf"))
		}
	})
}
