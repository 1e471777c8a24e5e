// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that a node keeps its old watchdog timeout across a clean restart of crmd, as long as its peers
// still rely on that timeout. Node1 and node2 run only their messaging daemons, so they miss a change on node3. There,
// an administrator raises the timeout or sets no-quorum-policy=ignore. Node3 restarts crmd, and is then isolated. It
// must be reset before another node takes over the service. In the control cases, crmd is not restarted.
func TestOldWatchdogTimeoutSurvivesControllerRestart(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, change := range map[string]string{
		"raised timeout":    "stonith-watchdog-timeout -v 120s",
		"quorum is ignored": "no-quorum-policy -v ignore",
	} {
		for kind, restarts := range map[string]bool{"control": false, "scenario": true} {
			t.Run(title+"/"+kind, func(t *testing.T) {
				c := newCluster(t, 3)
				c.bin = bin
				for n := 1; n <= 2; n++ {
					c.startDaemons(n, ringDaemons)
					c.startDaemons(n, pacemakerDaemons)
				}
				c.startWithSeparateDaemon(3, "crmd")
				c.awaitOnline(1, 2, 3)
				c.loadConfig(1, "property stonith-watchdog-timeout=10s no-quorum-policy=freeze\n"+service+"\n"+preferNode3)
				c.awaitService(3)
				c.awaitWatchdogRecords(1, 2, 3)
				for n := 1; n <= 2; n++ {
					c.signal(n, pacemakerDaemons, syscall.SIGTERM)
				}
				c.run(3, "crm_attribute -n "+change)
				c.pause(3 * time.Second)
				if restarts {
					c.signal(3, "crmd", syscall.SIGTERM)
					c.startDaemons(3, "crmd")
				}
				c.pause(30 * time.Second)
				t.Logf("before the partition, the service runs on %v\n%s\n%s", c.activeNodes(), c.run(3, "crm_mon -1"),
					c.run(3, "crm_attribute -G -n self-fence-watchdog -N node3"))
				c.cutOffFromPeers(3)
				for n := 1; n <= 2; n++ {
					c.startDaemons(n, pacemakerDaemons)
				}
				c.checkTakeoverFollowsReset(3)
			})
		}
	}
}

// This test checks that a node does not switch to a longer watchdog timeout while a majority
// of the nodes still relies on the old one. Node1, node2 and node3 run only their messaging
// daemons, so they do not see that an administrator raises the timeout. Node5, which runs the
// service, then restarts its Pacemaker daemons while node4 stays the DC. The network separates
// node4 and node5 from the other three nodes, which then start their remaining daemons. Node5
// must be reset before those nodes take over the service. In the control case, node5 does not
// restart.
func TestOldWatchdogTimeoutSurvivesRestartOfNonDC(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, restarts bool) {
		c := watchdogClusterOnLastNode(t, bin, 5, "no-quorum-policy=freeze")
		for n := 1; n <= 3; n++ {
			c.signal(n, pacemakerDaemons, syscall.SIGTERM)
		}
		c.awaitOnline(4, 5)
		c.run(4, "crm_attribute -n stonith-watchdog-timeout -v 120s")
		c.pause(3 * time.Second)
		if restarts {
			c.signal(5, pacemakerDaemons, syscall.SIGTERM)
			c.startDaemons(5, pacemakerDaemons)
		}
		c.pause(20 * time.Second)
		t.Logf("before the partition, the service runs on %v\n%s\n%s", c.activeNodes(), c.run(4, "crm_mon -1"),
			c.run(4, "crm_attribute -G -n self-fence-watchdog -N node5"))
		c.separateAddresses("{ 127.0.0.11, 127.0.0.12, 127.0.0.13 }", "{ 127.0.0.14, 127.0.0.15 }")
		for n := 1; n <= 3; n++ {
			c.startDaemons(n, pacemakerDaemons)
		}
		c.checkOneInstanceWithWatchdogs(5, 50*time.Second)
	})
}
