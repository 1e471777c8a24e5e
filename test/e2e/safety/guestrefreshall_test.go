// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
)

// This test checks that a refresh of all resources tells the cluster that a service in a guest node runs with new
// parameters. The guest is in maintenance because its host is. An administrator adds item b to the service's
// parameters, restarts the service by hand, and refreshes all resources. That refresh also erases the history of
// the container. The next stop must use the new parameters, so that it deactivates item b.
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
			c.write("b-node4", 0o644, "") // This is the restart by hand.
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

// This test checks that a refresh of a service in a guest node takes effect while the guest's container is being
// probed. The guest's host is in maintenance, and an administrator has restarted the service by hand with new
// parameters. The administrator refreshes the container, and refreshes the service before the container's probe
// has finished. The guest still counts as in maintenance, so the next stop must use the new parameters.
func TestRefreshOfGuestServiceDuringContainerProbe(t *testing.T) {
	c := newRemoteRollbackCluster(t, "guest")
	c.write("ocf/test/list", 0o755, strings.ReplaceAll(listAgent, "@DIR@", c.dir))
	gated := strings.ReplaceAll(c.withProbeGate(strings.ReplaceAll(machineAgent, "@BIN@", c.bin)), "monitor0node3", "monitor0node1")
	c.write("ocf/test/machine", 0o755, gated)
	c.loadConfig(1, "primitive shares ocf:test:list params items=a op monitor interval=2s\nlocation place shares 100: node4")
	c.awaitCreation("a-node4")
	c.awaitIdle(1)
	c.run(1, "crm -w node maintenance node1")
	c.run(1, "crm_resource -r shares -p items -v a,b")
	c.write("b-node4", 0o644, "") // This is the restart by hand.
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
