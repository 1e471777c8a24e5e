// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a delayed unfencing request does not undo a later fencing. Node2 starts without its CIB
// daemon, and therefore does not know which node is the DC. An administrator on node2 requests the unfencing of
// node3, which is a healthy member at that time. Node3 is then disconnected and fenced. After that, the CIB daemon
// of node2 starts. Node3 must stay cut off from its disks. In the control case, the administrator makes the
// request on node1.
func TestDelayedUnfencingRequestDoesNotUndoLaterFencing(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := portClusterWithLateCIBDaemon(t)
		client, began, ended := 1, time.Now(), make(chan struct{})
		if faulty {
			client = 2
		}
		defer func() { <-ended }()
		go func() {
			defer close(ended)
			out, err := c.try(client, "stonith_admin --unfence node3")
			t.Logf("the command ended after %v: %q, %v", time.Since(began), out, err)
		}()
		c.pause(2 * time.Second)
		c.disconnectNode3()
		c.awaitText("actions.log", "start node1")
		c.pause(3 * time.Second)
		c.startDaemons(2, "cibd")
		defer func() { t.Log(c.try(1, "crm_mon -1 --fence-history=3")) }()
		c.checkNode3StaysCutOff("fabric", 8*time.Second)
	})
}

// portClusterWithLateCIBDaemon starts five nodes that use a fabric switch for fencing. Node3 runs a service whose
// stop is slow. The function then restarts all daemons of node2 except the CIB daemon, which stays down.
func portClusterWithLateCIBDaemon(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 5)
	for n := 1; n <= 5; n++ {
		c.write(name(n)+"/usr/sbin/fence_port", 0o755, strings.NewReplacer("@DIR@", c.dir, "@ON@", "").Replace(portAgent))
	}
	c.start(1)
	c.awaitOnline(1)
	c.start(2, 3, 4, 5)
	c.awaitOnline(1, 2, 3, 4, 5)
	c.loadConfig(1, `primitive fabric stonith:fence_port params unit=fabric pcmk_host_list="node1 node2 node3 node4 node5" `+
		"meta provides=unfencing\n"+service+" op stop timeout=120s"+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	c.stop(2)
	c.awaitIdle(1)
	c.write("slow-stop", 0o644, "90")
	c.write("ports.log", 0o644, "")
	c.startDaemons(2, "messagingd,lrmd,pengined,transitiond,crmd")
	c.pause(2 * time.Second)
	return c
}
