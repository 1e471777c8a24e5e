// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a refresh of all resources makes the cluster accept the new parameters of a service in a guest
// node. The guest's host is in maintenance, so the guest is in maintenance too. An administrator changes the service's
// parameter "items" from "a" to "a,b", and restarts the service by hand. The administrator then refreshes all
// resources, which also erases the history of the guest's container. The next stop of the service must use the new
// value. Otherwise, item b would stay active.
func TestGuestServiceStopsWithNewParametersAfterFullRefresh(t *testing.T) {
	for title, refresh := range map[string]string{
		"control":       "crm_resource --refresh -r shares",
		"all resources": "crm_resource --refresh",
	} {
		t.Run(title, func(t *testing.T) {
			c := newRemoteRollbackCluster(t, "guest")
			c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
			c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation place shares 100: node4")
			c.awaitCreation("a-node4")
			c.awaitIdle(1)
			c.run(1, "crm -w node maintenance node1")
			c.run(1, "crm_resource -r shares -p items -v a,b")
			c.write("b-node4", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
			c.run(1, refresh)
			c.awaitIdle(1)
			c.loadConfig(1, "location place shares 100: node2")
			c.run(1, "crm node ready node1")
			c.awaitCreation("b-node2")
			c.awaitIdle(1)
			if c.hasFile("b-node4") {
				t.Errorf("the item b is active on node2 and node4:\n%s", c.read("list.log"))
			}
		})
	}
}

// This test checks that a service in a guest node can be refreshed while the guest's container is being probed.
// The guest's host is in maintenance, and an administrator has restarted the service by hand with new parameters.
// The administrator refreshes the container, and then refreshes the service before the container's probe has
// finished. During that probe, the cluster must still treat the guest as being in maintenance. The next stop of
// the service must therefore use the new parameters.
func TestServiceInGuestCanBeRefreshedWhileItsContainerIsProbed(t *testing.T) {
	c := newRemoteRollbackCluster(t, "guest")
	c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
	gated := strings.ReplaceAll(c.withProbeGate(strings.ReplaceAll(machineAgent, "@BIN@", c.bin)), "monitor0node3", "monitor0node1")
	c.write("ocf/test/machine", 0o755, gated)
	c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation place shares 100: node4")
	c.awaitCreation("a-node4")
	c.awaitIdle(1)
	c.run(1, "crm -w node maintenance node1")
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.write("b-node4", 0o644, "") // Activate item b, as a manual restart with the new parameters would.
	c.write("hold-probe", 0o644, "")
	c.run(1, "crm_resource --refresh -r vm")
	c.awaitCreation("probe-held")
	t.Log(c.run(1, "crm_resource --refresh -r shares"))
	c.write("release-probe", 0o644, "")
	c.awaitIdle(1)
	c.loadConfig(1, "location place shares 100: node2")
	c.run(1, "crm node ready node1")
	c.awaitCreation("b-node2")
	c.awaitIdle(1)
	if c.hasFile("b-node4") {
		t.Errorf("the item b is active on node2 and node4:\n%s", c.read("list.log"))
	}
}
