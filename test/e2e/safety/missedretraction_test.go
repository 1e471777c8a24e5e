// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that node3 keeps its old watchdog timeout as long as node2 has not seen the new timeout. First,
// node1 shuts down and the CIB daemon of node2 stops. An administrator on node3 then raises
// stonith-watchdog-timeout. Node3 is isolated, and node1 returns and forms a quorate partition with node2. Node1
// and node2 wait only for the old timeout, so node3 must be reset within that time.
func TestWatchdogKeepsOldTimeoutAfterPeerLosesCIBDaemon(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3)
		c.bin = bin
		c.start(1, 3)
		c.startWithSeparateDaemon(2, "cibd")
		c.awaitOnline(1, 2, 3)
		c.loadConfig(1, "property stonith-watchdog-timeout=10s no-quorum-policy=freeze\n"+service+preferNode3)
		c.awaitService(3)
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N node3", "s")
		c.stop(1)
		c.awaitIdle(3)
		c.signal(2, "cibd", syscall.SIGTERM)
		if faulty {
			c.run(3, "crm_attribute -n stonith-watchdog-timeout -v 120s")
		}
		c.pause(7 * time.Second)
		c.cutOffFromPeers(3)
		c.startDaemons(2, "cibd")
		c.start(1)
		c.checkTakeoverFollowsReset(3)
	})
}

// This test checks that node2 keeps its watchdog armed while node1 still relies on that watchdog. Node1 is the
// tie-breaker of a two-node cluster. Its CIB daemon stops, and an administrator then disables watchdog fencing on
// node2. After a split, node2 must be reset before node1 takes over the service.
func TestWatchdogStaysArmedAfterTieBreakerLosesCIBDaemon(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 2)
		c.bin = bin
		for n := 1; n <= 2; n++ {
			conf := name(n) + "/etc/corosync/corosync.conf"
			c.write(conf, 0o644, strings.Replace(c.read(conf), "two_node: 1", "auto_tie_breaker: 1\nauto_tie_breaker_node: 1", 1))
			c.startWithSeparateDaemon(n, "cibd")
		}
		c.awaitOnline(1, 2)
		c.loadConfig(1, "property stonith-watchdog-timeout=10s no-quorum-policy=freeze\n"+service+"\nlocation home svc 100: node2")
		c.awaitService(2)
		c.awaitOutput(1, "crm_attribute -G -q -n self-fence-watchdog -N node2", "s")
		c.signal(1, "cibd", syscall.SIGTERM)
		if !faulty {
			c.pause(7 * time.Second) // The controller of node1 reports the outage after 5 s.
		}
		c.run(2, "crm_attribute -n stonith-watchdog-timeout -v 0")
		c.pause(3 * time.Second)
		c.cutOffFromPeers(2)
		c.startDaemons(1, "cibd")
		c.checkTakeoverFollowsReset(2)
	})
}
