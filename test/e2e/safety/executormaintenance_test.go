// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// stopExecutorDuringSlowStop begins a slow stop on node3. The stop will succeed within its timeout. While that stop
// runs, the administrator turns on maintenance mode and stops the executor of node3.
func stopExecutorDuringSlowStop(t *testing.T) *cluster {
	c := newHookedCluster(t, "property cluster-delay=5s\n"+hookedService+"op stop timeout=20s"+preferNode3)
	c.awaitService(3)
	c.write("hook-stop-node3", 0o644, "sleep 15")
	c.run(1, "crm_resource -r svc --meta -p target-role -v Stopped")
	c.awaitCreation("ran-stop-node3")
	c.run(1, "crm_attribute --name maintenance-mode --update true")
	c.signal(3, "lrmd", syscall.SIGTERM)
	return c
}

// In this test, a stop succeeds while the executor is down in maintenance mode. The node must not be fenced. In the
// control case, the executor returns before the DC stops waiting for the result.
func TestLongExecutorOutageInMaintenanceDoesNotFailStop(t *testing.T) {
	withControl(t, func(t *testing.T, isLong bool) {
		c := stopExecutorDuringSlowStop(t)
		c.pause(10 * time.Second)
		if isLong {
			c.pause(65 * time.Second)
		}
		c.startDaemons(3, "lrmd")
		c.pause(10 * time.Second)
		status := c.run(1, "crm_mon -1f")
		before := c.fencings()
		c.run(1, "crm_attribute --name maintenance-mode --update false")
		c.pause(10 * time.Second)
		if c.fencings() > 0 {
			t.Errorf("node3 was fenced (%d times during maintenance); the service runs on %v\n%s", before, c.activeNodes(), status)
		}
	})
}

// This test checks that a restarted executor does not run an old promotion in maintenance mode. The promotion is still
// waiting on node3 when the administrator stops the executor. The administrator then promotes node1 by hand, and starts
// the executor again.
func TestWaitingPromotionIsNotRepeatedInMaintenance(t *testing.T) {
	c := newHookedCluster(t, delayedPromotion)
	c.beginDelayedPromotion()
	c.run(1, "crm_attribute --name maintenance-mode --update true")
	c.signal(3, "lrmd", syscall.SIGTERM)
	c.pause(30 * time.Second)
	if c.hasFile("promoted-node3") {
		t.Fatal("the promotion ran before the executor stopped")
	}
	c.write("promoted-node1", 0o644, "")
	c.startDaemons(3, "lrmd")
	c.pause(28 * time.Second)
	if c.hasFile("twice") {
		t.Errorf("node3 was promoted while node1 was promoted:\n%s\n%s", c.read("actions.log"), c.run(1, "crm_mon -1"))
	}
}
