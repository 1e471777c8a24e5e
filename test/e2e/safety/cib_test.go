// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"
)

// addResources makes three separate changes to the configuration.
func (c *cluster) addResources(node int) {
	for _, id := range []string{"a", "b", "kept"} {
		c.loadConfig(node, "primitive "+id+" ocf:test:service meta target-role=Stopped")
	}
	c.awaitIdle(node)
}

func (c *cluster) wantResources(nodes ...int) {
	c.t.Helper()
	c.awaitOnline(nodes...)
	c.pause(2 * time.Second)
	for _, n := range nodes {
		if out := c.run(n, "cibadmin -Q -o resources"); !strings.Contains(out, `id="kept"`) {
			c.t.Errorf("%s has lost the resources:\n%s", name(n), out)
		}
	}
}

func startedCluster(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, config)
	c.awaitIdle(1)
	return c
}

func TestStaleNodeDoesNotOverwriteNewerConfiguration(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.stop(3)
	c.addResources(1)
	c.stop(2, 1)
	c.start(3)
	c.pause(3 * time.Second)
	c.start(1)
	c.awaitOnline(3, 1)
	c.start(2)
	c.wantResources(1, 2, 3)
}

func TestConfigurationSurvivesReplacementOfTwoNodes(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.addResources(1)
	c.stop(2, 3, 1)
	for _, dir := range []string{"node2/var", "node2/run", "node3/var", "node3/run"} {
		c.check(os.RemoveAll(c.path(dir)))
	}
	c.start(2, 3)
	c.awaitOnline(2, 3)
	c.pause(2 * time.Second)
	c.start(1)
	c.wantResources(1, 2, 3)
}

func TestMajorityWritesSurvivePartitionMerge(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.run(1, "crm_ticket --ticket site --grant --force")
	c.awaitIdle(1)
	c.dropPackets("ip saddr 127.0.0.13 ip daddr != 127.0.0.13")
	c.dropPackets("ip daddr 127.0.0.13 ip saddr != 127.0.0.13")
	c.awaitOnline(1, 2)
	c.awaitOnline(3)
	c.loadConfig(1, "primitive kept ocf:test:service")
	c.run(1, "crm_ticket --ticket site --revoke --force")
	for _, value := range []string{"a", "b", "c"} { // These writes give the minority a higher CIB version than the majority.
		c.run(3, "crm_attribute -N node3 -l forever -n state -v "+value)
	}
	c.stop(2)
	c.pause(3 * time.Second)
	c.heal()
	c.wantResources(1, 3)
	if got := c.run(1, "crm_ticket --ticket site --get-attr granted"); got != "false\n" {
		t.Errorf("the revoked ticket has granted=%s", got)
	}
}

func TestPrivateAttributesAreClearedWhenNodeLeaves(t *testing.T) {
	c := startedCluster(t, noFencing)
	c.run(3, "attrd_updater -n position -U 7 --private")
	c.awaitOutput(1, "attrd_updater -Q -N node3 -n position", `value="7"`)
	c.stop(3)
	c.pause(5 * time.Second)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.pause(2 * time.Second)
	if out, _ := c.try(1, "attrd_updater -Q -N node3 -n position"); strings.Contains(out, `value="7"`) {
		t.Errorf("the attribute survived the restart of its node: %s", out)
	}
}

func TestTransientAttributesSurviveNetworkOutage(t *testing.T) {
	c := startedCluster(t, noFencing)
	for n := 1; n <= 3; n++ {
		c.run(n, "crm_standby -l reboot -v on -N "+name(n))
	}
	c.dropPackets("meta l4proto udp")
	c.pause(8 * time.Second)
	c.heal()
	c.awaitOutput(1, "corosync-quorumtool -s", "Total votes:      3")
	c.pause(5 * time.Second)
	c.awaitIdle(1)
	if out := c.run(1, "attrd_updater -Q -A -n standby"); strings.Count(out, `value="on"`) != 3 {
		t.Errorf("not all nodes are still in standby:\n%s", out)
	}
}
