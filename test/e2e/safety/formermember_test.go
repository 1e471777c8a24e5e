// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// memberRemovals lists ways to remove the absent cluster node node4.
var memberRemovals = map[string]func(c *cluster){
	"control": func(c *cluster) {
		c.unlistNode4()
		c.run(1, "crm_node --force -R node4")
	},
	"crm configure delete": func(c *cluster) {
		c.unlistNode4()
		c.run(1, "crm configure delete node4")
	},
	"crm node delete comes first, and a node restarts": func(c *cluster) {
		c.run(1, "crm node delete node4")
		other := 2
		if c.currentDC() == other {
			other = 3
		}
		c.stop(other)
		c.start(other)
		c.awaitOnline(1, 2, 3)
		c.unlistNode4()
	},
}

func (c *cluster) unlistNode4() {
	c.unlistNode4WithoutWaiting()
	c.awaitIdle(1)
}

// clusterWithFencedNode4 returns a cluster of four nodes in which node4 has lost power and has been fenced.
func clusterWithFencedNode4(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 4)
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.start(4)
	c.awaitOnline(1, 2, 3, 4)
	c.loadConfig(1, fenceDevice)
	c.awaitIdle(1)
	c.powerOff(4)
	lab.Until(t, limit, "node4 is fenced", c.fileContains("fencing.log", "node4"))
	c.awaitIdle(1)
	return c
}

// addNode4AsRemoteNode connects node4 as a remote node, and waits until it runs the service.
func (c *cluster) addNode4AsRemoteNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.startRemotedOnNode4()
	c.loadConfig(1, remoteNode4+service+"\nlocation far svc rule 200: #uname eq node4")
	lab.Until(c.t, limit/2, "the service runs on the remote node", c.runsOn(4))
	c.awaitIdle(1)
	c.write("fencing.log", 0o644, "")
}

// This test checks that a remote node is fenced before its service starts elsewhere, even if its name used to belong to
// a cluster node. That cluster node was fenced and then removed.
func TestRemoteNodeIsFencedDespiteReusedName(t *testing.T) {
	t.Parallel()
	removals := maps.Clone(memberRemovals)
	// This additional case also deletes the former cluster node's node_state from the CIB. The
	// only remaining record of that node is then in the memory of the controllers.
	removals["crm configure delete, and the state is deleted too"] = func(c *cluster) {
		memberRemovals["crm configure delete"](c)
		c.run(1, "cibadmin --delete --xpath //node_state[@id='4']")
	}
	for title, remove := range removals {
		t.Run(title, func(t *testing.T) {
			c := clusterWithFencedNode4(t)
			defer c.logNodes()
			remove(c)
			c.addNode4AsRemoteNode()
			c.dropPackets("ip daddr 127.0.0.14")
			c.awaitServiceOnMember()
			if c.fencings() == 0 {
				t.Errorf("the remote node was not fenced, and the service runs on %v", c.activeNodes())
			}
		})
	}
}

// awaitServiceOnMember waits until a cluster node runs the service, even if the service is still running on node4 too.
func (c *cluster) awaitServiceOnMember() {
	c.t.Helper()
	lab.Until(c.t, limit, "the service starts on a cluster node", func() error {
		if holders := c.activeNodes(); len(holders) == 0 || holders[0] == "node4" {
			return errors.New("no cluster node runs the service")
		}
		return nil
	})
}

// This test checks that a service is stopped on a remote node before it moves away, even if a cluster node of the
// same name was shut down cleanly and removed earlier. The test injects no fault.
func TestServiceMovesOffRemoteNodeWithReusedName(t *testing.T) {
	t.Parallel()
	for title, remove := range memberRemovals {
		for action, command := range map[string]string{
			"move":            "crm_resource --move --resource svc --node node1",
			"stop connection": "crm resource stop node4",
		} {
			t.Run(action+"/"+title, func(t *testing.T) {
				c := clusterWithStoppedNode4(t)
				defer c.logNodes()
				remove(c)
				c.addNode4AsRemoteNode()
				c.run(1, command)
				c.awaitServiceOnMember()
				c.checkAtMostOneInstance(3 * time.Second)
			})
		}
	}
}

// This test checks that a remote node is fenced each time it is lost, even if a cluster node of the same name was
// shut down cleanly and removed earlier.
func TestRemoteNodeWithReusedNameIsFencedRepeatedly(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "crm node delete comes first, and a node restarts"} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithStoppedNode4(t)
			defer c.logNodes()
			memberRemovals[title](c)
			c.addNode4AsRemoteNode()
			c.powerOff(4)
			lab.Until(t, limit, "node4 is fenced", c.fileContains("fencing.log", "node4"))
			c.awaitService(1, 2, 3)
			c.startRemotedOnNode4()
			c.run(1, "crm resource cleanup node4")
			lab.Until(t, limit/2, "the service returns to the remote node", c.runsOn(4))
			c.awaitIdle(1)
			c.write("fencing.log", 0o644, "")
			c.dropPackets("ip daddr 127.0.0.14")
			c.awaitServiceOnMember()
			if c.fencings() == 0 {
				t.Errorf("the remote node was not fenced again, and the service runs on %v", c.activeNodes())
			}
		})
	}
}

func (c *cluster) startRemotedOnNode4() {
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	lab.Until(c.t, limit, "remoted listens", func() error {
		sockets, err := c.command(c.t.Context(), 0, "ss", "-ltn").Output()
		if err == nil && !strings.Contains(string(sockets), "127.0.0.14:3121") {
			return errors.New("the port is closed")
		}
		return err
	})
}
