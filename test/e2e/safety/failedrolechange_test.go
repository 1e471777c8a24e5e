// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that an instance stays blocked after a failed promotion or demotion with
// on-fail=block. In one case, the executor restarts after the failure. In the other case, both
// the executor and the controller crash.
func TestBlockedInstanceStaysBlockedAfterDaemonsRestart(t *testing.T) {
	for _, action := range []string{"promote", "demote"} {
		for _, fault := range []string{"restart", "both crash"} {
			t.Run(action+" "+fault, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"op "+action+" on-fail=block\nclone db svc meta promotable=true")
				c.write("hook-"+action+"-node3", 0o644, "rm -f promoted-node3; exit 1")
				c.setPromotionScore(3, "100")
				if action == "demote" {
					c.awaitCreation("promoted-node3")
					c.awaitIdle(1)
					c.setPromotionScore(1, "1000")
				}
				c.awaitOutput(1, "crm_mon -1", "blocked")
				handoverFaults[fault](c)
				c.pause(10 * time.Second)
				if out := c.run(1, "crm_mon -1f"); !strings.Contains(out, "blocked") {
					t.Errorf("the instance is no longer blocked:\n%s", out)
				}
			})
		}
	}
}

// This test checks that a service stays blocked after a failed reload, even if the executor restarts. A failed reload
// is recorded as a failed start, so the policy of the start applies.
func TestServiceStaysBlockedAfterFailedReload(t *testing.T) {
	for _, fault := range []string{"control", "crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "<parameters/><actions/>",
				`<parameters><parameter name="size" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`, 1))
			c.loadConfig(1, "primitive svc ocf:test:hooked params size=1 op monitor interval=2s op start on-fail=block"+preferNode3)
			c.awaitIdle(1)
			c.write("hook-reload-agent-node3", 0o644, "rm active-node3; exit 1")
			c.run(1, "crm_resource -r svc -p size -v 2")
			c.awaitOutput(1, "crm_mon -1", "blocked")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.pause(10 * time.Second)
			if nodes := c.activeNodes(); len(nodes) > 0 {
				t.Errorf("the blocked service was started on %v:\n%s", nodes, c.run(1, "crm_mon -1f"))
			}
		})
	}
}
