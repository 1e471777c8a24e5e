// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// The watchdog timeout is raised just after the CIB daemon of the only other member has stopped. That member later
// gets quorum with a node that was shut down, and waits for the old timeout.
func TestWatchdogKeepsItsTimeoutAfterPeerLosesCIBDaemon(t *testing.T) {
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

// The tie-breaker of two nodes loses its CIB daemon, and watchdog fencing is then disabled on the other node. The
// tie-breaker still relies on that node's watchdog after a split.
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
