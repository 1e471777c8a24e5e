// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// editRingFiles replaces a regular expression in the corosync.conf of the given nodes.
func (c *cluster) editRingFiles(pattern, replacement string, nodes ...int) {
	for _, n := range nodes {
		file := name(n) + "/etc/corosync/corosync.conf"
		c.write(file, 0o644, regexp.MustCompile(pattern).ReplaceAllString(c.read(file), replacement))
	}
}

// startWithServiceOnNode3 starts three nodes with power fencing, and empties the log of actions.
func (c *cluster) startWithServiceOnNode3() {
	c.recordFenceTargets()
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
}

// checkNoFencingOrStop waits, and then fails the test if a node was fenced or a service was stopped.
func (c *cluster) checkNoFencingOrStop(period time.Duration) {
	c.t.Helper()
	c.pause(period)
	if actions := c.read("actions.log"); c.fencings() > 0 || strings.Contains(actions, "stop") {
		c.t.Fatalf("fencings: %q, actions: %q", c.read("fencing.log"), actions)
	}
}

// startWithTwoLinks is like startWithServiceOnNode3, but gives each node a second link. If the
// argument failure is not empty, it is an nft expression, and the function then drops the
// packets that match it.
func (c *cluster) startWithTwoLinks(failure string) {
	c.editRingFiles(`ring0_addr: 127.0.0.(\d+)`, "$0\nring1_addr: 127.0.1.$1", 1, 2, 3)
	c.editRingFiles("udpu", "knet", 1, 2, 3)
	c.startWithServiceOnNode3()
	if failure != "" {
		c.dropPackets(failure)
	}
	c.checkNoFencingOrStop(4 * time.Second)
}

// requireLastLinkKept reloads corosync.conf and requires the reload to be rejected. The error must say that the new
// file removes or changes every reliable link.
func (c *cluster) requireLastLinkKept() {
	c.t.Helper()
	out, err := c.try(1, "corosync-cfgtool -R")
	if err == nil || !strings.Contains(out+err.Error(), "the new file removes or changes every reliable link") {
		c.t.Fatalf("the reload was not rejected for the removed link: %v\n%s", err, out)
	}
}

const failedPortOfNode3 = "ip saddr 127.0.0.13 drop; ip daddr 127.0.0.13"

// This test checks that no node is fenced if an administrator tries to stop using a failed
// network with a single reload of corosync.conf. Link 0 has failed, but cannot simply be
// removed, because every node needs a ring0_addr. The administrator therefore gives link 0 the
// addresses of link 1, and removes link 1.
func TestRemovingAFailedLinkCausesNoFencing(t *testing.T) {
	for title, failure := range map[string]string{"control": "", "failed port": failedPortOfNode3, "failed switch": "ip daddr 127.0.0.0/24"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			c.startWithTwoLinks(failure)
			c.editRingFiles(`ring0_addr: .*\nring1_addr`, "ring0_addr", 1, 2, 3)
			if failure == "" {
				c.run(1, "corosync-cfgtool -R")
			} else {
				c.requireLastLinkKept()
			}
			c.checkNoFencingOrStop(12 * time.Second)
		})
	}
}

// This test checks that an administrator can replace link 1 with link 2 while the port of node3 on link 0 is down. The
// cluster rejects an attempt to do so in a single reload. The error suggests using two reloads instead, and both of
// those must succeed.
func TestReplacingTheLastWorkingLinkCausesNoFencing(t *testing.T) {
	c := newCluster(t, 3)
	c.startWithTwoLinks(failedPortOfNode3)
	c.editRingFiles("ring1_addr: 127.0.1.", "ring2_addr: 127.0.2.", 1, 2, 3)
	c.requireLastLinkKept()
	c.editRingFiles(`ring2_addr: 127.0.2.(\d+)`, "$0\nring1_addr: 127.0.1.$1", 1, 2, 3)
	c.run(1, "corosync-cfgtool -R")
	c.editRingFiles(`\nring1_addr: .*`, "", 1, 2, 3)
	c.awaitOutput(1, "corosync-cfgtool -R", "Done")
	c.checkNoFencingOrStop(12 * time.Second)
}

// This test checks that no node is fenced and no service is stopped if a reload of
// corosync.conf raises or lowers the ring's timeouts by a large factor.
func TestLargeChangeOfTimersFencesNoNode(t *testing.T) {
	for title, timers := range map[string]string{
		"token":     "token: 60000",
		"heartbeat": "token: 60000\nheartbeat_interval: 10000",
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			c.startWithServiceOnNode3()
			for range 2 {
				c.editRingFiles("version: 2", "version: 2\n"+timers, 1, 2, 3)
				c.run(1, "corosync-cfgtool -R")
				c.checkNoFencingOrStop(5 * time.Second)
				c.editRingFiles("\n"+timers, "", 1, 2, 3)
				c.run(2, "corosync-cfgtool -R")
				c.checkNoFencingOrStop(5 * time.Second)
			}
		})
	}
}

// This test checks that watchdogs do not reset the healthy nodes if a node fails while the
// nodes use different token timeouts. A corosync.conf with a new timeout has been copied to
// all nodes, but has not been reloaded. Only node2 uses the new timeout, because node2 has
// been restarted.
func TestNodeLossDoesNotResetPeersWhileTokenTimeoutsDiffer(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	for title, tc := range map[string]struct{ before, after string }{
		"raised":  {"token: 1000", "token: 20000"},
		"lowered": {"token: 20000", "token: 1000"},
	} {
		t.Run(title, func(t *testing.T) {
			c := fakeWatchdogCluster(t, bin, tc.before)
			c.editRingFiles(tc.before, tc.after, 1, 2, 3)
			c.stop(2)
			c.start(2)
			c.awaitOnline(1, 2, 3)
			c.awaitIdle(1)
			c.pause(3 * time.Second)
			c.cutOffFromPeers(3)
			c.checkSurvivors(30 * time.Second)
		})
	}
}

// This test checks that watchdog fencing stays safe if a node misses a reload of
// corosync.conf. The node that runs the service is isolated, and the other nodes then reload a
// lower token timeout and a new key. They must not take over the service before the isolated
// node's watchdog has reset it.
func TestWatchdogFencingIsSafeAfterMissedReload(t *testing.T) {
	c := fakeWatchdogCluster(t, fakeWatchdogPrograms(t), "token: 4000")
	c.write("slow-stop", 0o644, "15")
	c.editRingFiles("token: 4000", "token: 800", 1, 2, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 3; n++ {
		c.check(os.Remove(c.path(name(n), "etc/corosync/authkey")))
		c.write(name(n)+"/etc/corosync/authkey", 0o400, key)
	}
	c.cutOffFromPeers(1)
	c.awaitOutput(2, "corosync-cfgtool -R", "")
	c.checkOneInstanceWithWatchdogs(3, 30*time.Second)
	c.awaitService(2, 3)
}

// This test checks that watchdog fencing still works for a node whose ID and address were changed while it was stopped.
func TestWatchdogFencingStillWorksAfterNodeIDChanges(t *testing.T) {
	c := fakeWatchdogCluster(t, fakeWatchdogPrograms(t))
	c.stop(1)
	c.editRingFiles("nodeid: 1\nring0_addr: 127.0.0.11", "nodeid: 7\nring0_addr: 127.0.0.17", 1, 2, 3)
	c.run(2, "corosync-cfgtool -R")
	c.start(1)
	c.awaitOnline(2, 1, 3)
	c.awaitService(1)
	c.awaitIdle(2)
	c.write("slow-stop", 0o644, "15")
	c.cutOffFromPeers(7)
	c.checkOneInstanceWithWatchdogs(3, 22*time.Second)
	c.awaitService(2, 3)
}

// This test checks that no node is fenced and no service is stopped if messagingd crashes and
// restarts just after a reload of corosync.conf. The reload changes the authentication key and
// the addresses of all nodes.
func TestMessagingCrashIsHarmlessAfterKeyAndAddressesChange(t *testing.T) {
	c := newCluster(t, 3, "token: 3000")
	c.startWithServiceOnNode3()
	c.editRingFiles(`ring0_addr: 127.0.0.`, "ring0_addr: 127.0.2.", 1, 2, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 3; n++ {
		c.check(os.Remove(c.path(name(n), "etc/corosync/authkey")))
		c.write(name(n)+"/etc/corosync/authkey", 0o400, key)
	}
	c.run(1, "corosync-cfgtool -R")
	c.signalProcesses(3, "messagingd", syscall.SIGKILL)
	c.checkNoFencingOrStop(15 * time.Second)
}
