// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// newReloadingCluster returns a cluster that runs the service on node3. The service's start
// operation has the given on-fail policy. The reloadable parameter "mark" names the service's
// state file. The next reload renames that file as if "mark" had changed to "other", and then
// reports a failure.
func newReloadingCluster(t *testing.T, policy string) *cluster {
	c := newHookedCluster(t, "")
	c.write("ocf/test/hooked", 0o755, strings.NewReplacer(
		"<parameters/><actions/>",
		`<parameters><parameter name="mark" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`,
		"active-$node", "$OCF_RESKEY_mark-$node",
	).Replace(c.read("ocf/test/hooked")))
	c.loadConfig(1, "primitive svc ocf:test:hooked params mark=active op monitor interval=2s op start on-fail="+policy+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("hook-reload-agent-node3", 0o644, "mv active-node3 other-node3; exit 1")
	return c
}

// This test checks that a service does not run twice after a reload that has applied a new
// parameter value but reported a failure. The service is then blocked, and keeps running on
// node3 with the new value. An administrator reverts the parameter but does not clean up the
// failure. The executor then crashes or restarts, and the cluster must not start a second
// copy.
func TestFailedReloadDoesNotDuplicateServiceAfterExecutorRestart(t *testing.T) {
	for _, fault := range []string{"control", "crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newReloadingCluster(t, "block")
			c.run(1, "crm_resource -r svc -p mark -v other")
			c.awaitOutput(1, "crm_mon -1", "blocked")
			c.run(1, "crm_resource -r svc -p mark -v active")
			c.pause(2 * time.Second)
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.pause(10 * time.Second)
			if nodes := c.activeNodes(); len(nodes) > 0 && c.hasFile("other-node3") {
				t.Errorf("the service was started on %v, but still runs on node3:\n%s", nodes, c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a failed reload gets its node fenced if the start operation has
// on-fail=fence. This must hold even if the executor restarts during the fencing delay.
func TestFailedReloadFencesNodeDespiteExecutorRestart(t *testing.T) {
	for _, fault := range []string{"control", "crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newReloadingCluster(t, "fence")
			c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 8s")
			c.awaitIdle(1)
			c.run(1, "crm_resource -r svc -p mark -v other")
			c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.pause(18 * time.Second)
			if c.fencings() == 0 {
				t.Errorf("node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}
