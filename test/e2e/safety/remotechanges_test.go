// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkOneCopy checks for a while that the service runs at most once, unless a node has been fenced.
func (c *cluster) checkOneCopy() {
	c.t.Helper()
	defer func() { c.t.Log(c.activeNodes(), c.read("fencing.log"), c.run(2, "crm_mon -1r")) }()
	lab.For(c.t, 15*time.Second, "the service runs at most once", func() error {
		if holders := c.activeNodes(); len(holders) > 1 && c.fencings() == 0 {
			return fmt.Errorf("the service runs on %v", holders)
		}
		return nil
	})
}

// A guest's container or daemon fails, or its configuration changes. Its service must not run twice.
func TestGuestChangesKeepOneCopy(t *testing.T) {
	t.Parallel()
	const vm = "primitive vm ocf:test:machine meta remote-node=node4 remote-addr=127.0.0.14 "
	const reassign = "primitive vm ocf:test:machine\n" +
		"primitive vm2 ocf:pacemaker:Dummy meta remote-node=node4 remote-addr=127.0.0.15 target-role=Stopped"
	killDaemon := func(c *cluster) { c.inNamespace("sh", "-c", "kill -9 "+c.read("machine-node1")) }
	failMonitor := func(policy string) func(*cluster) {
		return func(c *cluster) {
			c.loadConfig(1, vm+"op monitor interval=1s on-fail="+policy)
			c.awaitIdle(1)
			c.write("ocf/test/machine", 0o755, strings.Replace(c.read("ocf/test/machine"), "monitor)", "monitor) exit 1;", 1))
			c.pause(3 * time.Second)
			c.loadConfig(1, "location far svc -inf: node4")
		}
	}
	for title, change := range map[string]func(*cluster){
		"control": killDaemon,
		"block":   failMonitor("block"),
		"unmanaged": func(c *cluster) {
			c.run(1, "crm resource unmanage vm")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"replaced": func(c *cluster) {
			c.loadConfig(1, reassign)
		},
		"blocked stop": func(c *cluster) {
			c.loadConfig(1, vm+"op stop interval=0 on-fail=block")
			c.write("ocf/test/machine", 0o755, strings.Replace(c.read("ocf/test/machine"), "stop)", "stop) exit 1", 1))
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"dependent": func(c *cluster) {
			c.loadConfig(1, "primitive d ocf:pacemaker:Dummy\norder o Mandatory: vm d")
			c.awaitIdle(1)
			c.run(1, "crm resource unmanage d")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"host in maintenance": func(c *cluster) {
			c.run(1, "crm node maintenance node1")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"restarted": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			c.awaitIdle(1)
			c.stop(1)
			c.loadConfig(2, reassign)
			c.start(1)
			c.awaitOnline(1, 2, 3)
			c.awaitIdle(1)
			c.loadConfig(1, "property maintenance-mode=false")
		},
		"refreshed": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			c.loadConfig(2, reassign)
			c.run(1, "crm resource refresh")
			c.awaitIdle(1)
			c.loadConfig(1, "property maintenance-mode=false")
		},
		"replaced after maintenance": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			killDaemon(c)
			c.pause(5 * time.Second)
			c.loadConfig(1, reassign+"\nproperty maintenance-mode=false")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToGuestNode()
			change(c)
			c.checkOneCopy()
		})
	}
}

// A remote node is cut off, and its service keeps running. The service must not start elsewhere before the
// node is fenced, whatever the options of the connection are.
func TestConnectionOptionsKeepOneCopy(t *testing.T) {
	t.Parallel()
	for title, options := range map[string]string{
		"control":   "op monitor interval=2s timeout=4s",
		"stop":      "op monitor interval=2s timeout=4s on-fail=stop",
		"block":     "op monitor interval=2s timeout=4s on-fail=block",
		"restart":   "op monitor interval=2s timeout=4s on-fail=restart op start interval=0 timeout=2s",
		"container": "meta container=vm\nprimitive vm ocf:pacemaker:Dummy meta target-role=Stopped",
		"requires":  "meta requires=quorum op monitor interval=2s timeout=4s op start interval=0 timeout=2s",
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 "+options)
			c.awaitIdle(1)
			c.dropPackets("ip daddr 127.0.0.14")
			c.checkOneCopy()
		})
	}
}

// A remote node's name is given to a container in maintenance mode, and all stacks restart. The service on the old
// machine must not start elsewhere before that machine is fenced.
func TestRemoteNodeIsFencedBeforeItsNameIsReassigned(t *testing.T) {
	c := clusterWithService(t)
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "property maintenance-mode=true")
	c.awaitIdle(1)
	c.run(2, "crm_resource --delete -r node4 -t primitive")
	c.loadConfig(2, "primitive vm ocf:pacemaker:Dummy meta remote-node=node4 remote-addr=127.0.0.15 target-role=Stopped")
	c.awaitIdle(1)
	c.stop(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	c.loadConfig(1, "property maintenance-mode=false")
	c.checkOneCopy()
	c.awaitOutput(1, "crm_resource --locate -r svc", "is running on")
}
