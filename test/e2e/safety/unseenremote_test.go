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

// This test checks that the cluster does not start a remote node's service elsewhere until the remote node is
// fenced. The remote node runs the service, and its connection resource is unmanaged. All cluster nodes lose power
// and restart, while the service keeps running on the remote node. In one case, a probe then fails on node1, so
// the service also appears to be active on node1.
func TestFailedProbeDoesNotDuplicateRemoteService(t *testing.T) {
	eachCase(t, map[string]bool{"control": false, "a probe fails": true}, func(c *cluster, fails bool) {
		c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "case $1 in",
			"if rm \"fail-$1-${QUORATE_ROOT##*/}\" 2>/dev/null; then exit 1; fi\ncase $1 in", 1))
		c.moveServiceToRemoteNode()
		c.run(1, "crm resource unmanage node4")
		c.awaitIdle(1)
		c.powerOff(1, 2, 3)
		if fails {
			c.write("fail-monitor-node1", 0o644, "")
		}
		c.start(1, 2, 3)
		c.awaitOnline(1, 2, 3)
		lab.For(c.t, 30*time.Second, "at most one instance until the remote node is fenced", func() error {
			if holders := c.activeNodes(); len(holders) > 1 && !strings.Contains(c.read("fencing.log"), "node4") {
				return fmt.Errorf("the service runs on %v", holders)
			}
			return nil
		})
	})
}

// moveServiceToRemoteNode adds node4 as a remote node, and waits until it runs the service.
func (c *cluster) moveServiceToRemoteNode() {
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14\nlocation far svc 200: node4")
	c.awaitService(4)
}

// This test checks that stop-all-resources also takes effect on a disconnected remote node. All cluster nodes
// reboot in maintenance mode, so the connection to the remote node is down. An administrator then ends maintenance
// mode and sets stop-all-resources. The cluster must either stop the service on the remote node or fence the
// remote node.
func TestStopAllResourcesOptionCoversDisconnectedNode(t *testing.T) {
	eachCase(t, map[string]bool{"control": false, "cold start": true}, func(c *cluster, coldStart bool) {
		c.moveServiceToRemoteNode()
		c.loadConfig(1, "property maintenance-mode=true")
		c.awaitIdle(1)
		if coldStart {
			c.powerOff(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
		}
		c.loadConfig(1, "property maintenance-mode=false stop-all-resources=true")
		lab.Until(c.t, limit, "the service is stopped or its node is fenced", func() error {
			if len(c.activeNodes()) == 0 {
				return nil
			}
			return c.fileContains("fencing.log", "node4")()
		})
	})
}
