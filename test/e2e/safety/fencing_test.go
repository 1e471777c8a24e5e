// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestCIBDaemonRestartIsHarmless(t *testing.T) {
	c := newCluster(t, 2)
	c.startWithSeparateDaemon(1, "cibd")
	c.start(2)
	c.awaitOnline(1, 2)
	c.run(1, "crm_ticket --ticket site --grant --force")
	c.loadConfig(1, fenceDevice+service+"\nrsc_ticket needs-site site: svc")
	c.awaitIdle(1)
	c.stop(2)
	c.awaitService(1)
	c.awaitIdle(1)
	c.signal(1, "cibd", syscall.SIGKILL)
	c.startDaemons(1, "cibd")
	lab.For(t, 10*time.Second, "the service keeps running", c.runsOn(1))
	if n := c.fencings(); n != 0 {
		t.Errorf("the device ran %d times", n)
	}
}

func TestServiceRecoversAfterLosingRemoteAndClusterNodes(t *testing.T) {
	c := newCluster(t, 3)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1, 2, 3)
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+service+preferNode3+`
primitive node4 ocf:pacemaker:remote params server=127.0.0.14 reconnect_interval=10s op monitor interval=30s timeout=10s
location connection node4 100: node3
location device switch 100: node3`)
	c.awaitOutput(1, "crm_mon -1", "RemoteOnline")
	c.awaitIdle(1)
	c.loadConfig(1, "location second-choice svc 50: node4")
	c.awaitIdle(1)
	c.awaitService(3)
	c.powerOff(3, 4)
	c.awaitService(1, 2)
}

// fenceNode3 fences node3, and the test itself plays the part of the power switch. The function starts
// "stonith_admin --reboot", powers node3 off, and calls the function beforeConfirming. It then lets the fence
// agent report success. It returns the stonith_admin command, which might still be running.
func (c *cluster) fenceNode3(beforeConfirming func()) *exec.Cmd {
	c.t.Helper()
	c.write("hold-fencing", 0o644, "")
	request := c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
	lab.Until(c.t, limit, "the device runs", c.fileContains("fencing.log", "fenced"))
	c.powerOff(3)
	beforeConfirming()
	c.check(os.Remove(c.path("hold-fencing")))
	return request
}

// fencingCluster starts a three-node cluster for tests that fence node3. Both the DC and the fence
// device are on node1, so the fencing does not affect them.
func fencingCluster(t *testing.T, totem ...string) *cluster {
	t.Helper()
	c := newCluster(t, 3, totem...)
	c.start(1)
	c.awaitFirstDC()
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+"location device switch inf: node1\n"+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

func TestNodeIsFencedAgainAfterFencingHistoryIsCleared(t *testing.T) {
	c := fencingCluster(t)
	c.check(c.fenceNode3(func() {}).Wait())
	c.awaitService(1, 2)
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.run(1, "stonith_admin --cleanup --history *")
	before := c.fencings()
	c.powerOff(3)
	c.awaitService(1, 2)
	if c.fencings() == before {
		t.Error("the service was recovered although the device did not run")
	}
}

func TestFastRebootCountsAsSuccessfulFencing(t *testing.T) {
	c := fencingCluster(t, "token: 40000", "consensus: 48000")
	// Let node3 rejoin the ring before the fencing is confirmed, but start node3's controller only
	// after the confirmation.
	request := c.fenceNode3(func() {
		c.startDaemons(3, "messagingd")
		c.awaitOutput(3, "corosync-quorumtool -s", "Total votes:      3")
	})
	c.pause(2 * time.Second)
	c.startDaemons(3, strings.TrimPrefix(allDaemons, "messagingd,"))
	c.check(request.Wait())
	c.awaitOnline(1, 2, 3)
	c.pause(3 * time.Second)
	if out := c.run(1, "crm_mon -1"); strings.Contains(out, "Failed Fencing") {
		t.Errorf("the reboot is shown as failed:\n%s", out)
	}
	// Count the fencing attempts too, because crm_mon hides a failed attempt once a later
	// attempt has succeeded.
	if n := c.fencings(); n != 1 {
		t.Errorf("the device ran %d times, want once:\n%s", n, c.run(1, "stonith_admin --history node3"))
	}
}
