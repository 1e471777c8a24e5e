// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// slowAddressAgent simulates an address whose start takes five seconds. The start first creates the file "address-starts".
const slowAddressAgent = `#!/bin/sh
state=@DIR@/address-$OCF_RESKEY_CRM_meta_on_node
case $1 in
meta-data) echo '<resource-agent name="address"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch @DIR@/address-starts; sleep 5; touch "$state" ;;
stop) rm -f "$state" ;;
monitor) test -e "$state" || exit 7 ;;
esac
`

// clusterWithRemoteNodeBehindAddress returns a cluster whose service runs on the remote node node4. The connection of
// node4 is ordered after an address on node1, and is colocated with it.
func clusterWithRemoteNodeBehindAddress(t *testing.T) *cluster {
	t.Helper()
	c := clusterWithService(t)
	c.write("ocf/test/address", 0o755, strings.ReplaceAll(slowAddressAgent, "@DIR@", c.dir))
	c.loadConfig(1, "primitive ip ocf:test:address\nlocation ip-home ip 100: node1")
	c.awaitCreation("address-node1")
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "location ip-not-far ip -inf: node4\ncolocation beside inf: node4 ip\norder needs Mandatory: ip node4")
	c.awaitIdle(1)
	c.awaitService(4)
	c.inNamespace("rm", c.path("address-starts"))
	return c
}

// This test stops a remote node's daemon while the node's connection is moving to another cluster node. The cluster
// must move the resources off the remote node, and must not fence it. In the control case, the daemon is stopped after
// the move.
func TestRemoteDaemonStopsWhileItsConnectionRestarts(t *testing.T) {
	withControl(t, func(t *testing.T, during bool) {
		c := clusterWithRemoteNodeBehindAddress(t)
		c.loadConfig(2, "location ip-away ip -inf: node1")
		c.awaitCreation("address-starts")
		if !during {
			c.awaitIdle(2)
		}
		c.signalProcesses(4, "remoted", syscall.SIGTERM)
		c.awaitService(1, 2, 3)
		c.awaitIdle(2)
		if c.fencings() > 0 || c.runsOn(1, 2, 3)() != nil {
			t.Errorf("fenced: %q; the service runs on %v; actions: %q", c.read("fencing.log"), c.activeNodes(), c.read("actions.log"))
		}
	})
}
