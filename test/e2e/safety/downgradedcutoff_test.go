// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// replaceReleaseOn restarts the given nodes, one at a time, with the programs in the directory bin.
func (c *cluster) replaceReleaseOn(bin string, nodes ...int) {
	c.t.Helper()
	for _, n := range nodes {
		other := n%3 + 1
		c.stop(n)
		c.startFrom(bin, n)
		c.awaitOnline(other, n, other%3+1)
		c.awaitIdle(other)
	}
}

// This test checks that an upgrade does not get a healthy remote node fenced. Node4 is cut off from its disks while the
// DC runs this build. The cluster is downgraded, and node4 reboots and runs the service again. The cluster is then
// upgraded again. In the control cases, node4 reboots before the downgrade.
func TestRemoteNodeRebootedDuringDowngradeIsNotFenced(t *testing.T) {
	old := releasePrograms(t)
	for title, upgradeLastNode := range map[string]func(c *cluster){
		"restart in maintenance": func(c *cluster) {
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			c.stop(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.run(1, "crm_attribute -n maintenance-mode -D")
		},
		"power loss": func(c *cluster) {
			c.powerOff(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
		},
	} {
		t.Run(title+" control", func(t *testing.T) { upgradeAfterReturnOfNode4(t, old, true, upgradeLastNode) })
		t.Run(title, func(t *testing.T) { upgradeAfterReturnOfNode4(t, old, false, upgradeLastNode) })
	}
}

func upgradeAfterReturnOfNode4(t *testing.T, old string, returnsBeforeRollback bool, upgradeLastNode func(c *cluster)) {
	c := remoteFabricCluster(t, false)
	bootNode4 := func() {
		c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
		c.pause(time.Second)
		c.run(1, "crm_resource --cleanup -r node4")
		c.awaitService(4)
		c.awaitIdle(1)
	}
	c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op start timeout=3s op monitor interval=10s")
	c.awaitIdle(1)
	c.cutOffNode4()
	c.powerOff(4)
	if returnsBeforeRollback {
		bootNode4()
	}
	c.replaceReleaseOn(old, 3, 2, 1)
	if !returnsBeforeRollback {
		bootNode4()
	}
	c.replaceReleaseOn(c.bin, 1, 2)
	c.awaitService(4)

	c.clearSwitchAndAgentLogs()
	upgradeLastNode(c)
	c.pause(8 * time.Second)
	if log := c.read("ports.log"); strings.Contains(log, " off node4 ") {
		t.Errorf("the healthy node4 was fenced:\n%s%s", log, c.run(1, "crm_mon -1"))
	}
}
