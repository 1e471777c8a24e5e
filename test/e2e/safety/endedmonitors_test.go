// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// checkCrashIsNoticed simulates a crash of the service on the node that runs it, and checks that the cluster
// starts the service again.
func (c *cluster) checkCrashIsNoticed() {
	c.t.Helper()
	c.awaitIdle(1)
	for _, node := range c.activeNodes() {
		c.check(os.Remove(c.path("active-" + node)))
	}
	c.pause(10 * time.Second)
	if len(c.activeNodes()) == 0 {
		c.t.Errorf("the service is still down:\n%s\n%s", c.run(1, "crm_mon -1f"), c.read("actions.log"))
	}
}

// This test checks that a resource is monitored again after its reload has timed out. A reload cancels the
// recurring monitors of the resource, and they must resume whatever the result of the reload is.
func TestServiceIsMonitoredAfterFailedReload(t *testing.T) {
	for title, tc := range map[string]struct{ config, hook string }{
		"timeout":         {"op reload-agent timeout=4s", "sleep 60"},
		"expired timeout": {"op reload-agent timeout=4s meta failure-timeout=2s", "sleep 60"},
		"ignored timeout": {"op reload-agent timeout=4s on-fail=ignore", "sleep 60"},
		"ignored probes":  {"op reload-agent timeout=4s op monitor interval=0 on-fail=ignore", "sleep 60"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "<parameters/><actions/>",
				`<parameters><parameter name="size" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`, 1))
			c.loadConfig(1, "primitive svc ocf:test:hooked params size=1 op monitor interval=2s "+tc.config+preferNode3)
			c.awaitIdle(1)
			c.write("hook-reload-agent-node3", 0o644, tc.hook)
			c.run(1, "crm_resource -r svc -p size -v 2")
			c.awaitCreation("ran-reload-agent-node3")
			c.pause(7 * time.Second)
			t.Log(c.read("actions.log"))
			c.checkCrashIsNoticed()
		})
	}
}
