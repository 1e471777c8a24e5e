// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that a stop undoes a failed reload even after a cleanup. A parameter change adds item b to a
// resource, and the reload activates that item but then fails. While the recovery is waiting for a dependent
// resource to stop, the administrator restores the old parameter value and cleans up the failure. Item b must
// still be deactivated when the resource stops.
func TestStopReleasesWhatAFailedReloadActivatedDespiteCleanup(t *testing.T) {
	withControl(t, func(t *testing.T, cleansUp bool) {
		c := clusterWithReloadableList(t, "a", `if [ "$1 $node" = "reload-agent node3" ]; then exit 1; fi`)
		c.loadConfig(1, hookedService+"\nlocation apart svc 100: node2\norder first Mandatory: shares svc")
		c.awaitService(2)
		c.awaitIdle(1)
		c.write("hook-stop-node2", 0o644, awaitResume)
		c.run(1, "crm_resource -r shares -p items -v a,b")
		c.awaitCreation("ran-stop-node2")
		c.run(1, "crm_resource -r shares -p items -v a")
		if cleansUp {
			c.run(1, "crm_resource --cleanup -r shares")
		}
		c.pause(5 * time.Second)
		c.write("resume", 0o644, "")
		c.checkNoItemIsLeftOnNode3("shares")
	})
}

// This test checks that the cleanup work after a failed reload is completed even if the executor crashes. The
// reload activates item b, and then fails. After the regular stop, the executor runs a second stop with the new
// parameters in order to remove item b. The executor crashes during the second stop.
//
// The interrupted stop must be allowed to finish. Running it again would not help: the agent would see that the
// removal has already begun, and would report success at once.
func TestSecondStopFinishesAfterExecutorCrash(t *testing.T) {
	withControl(t, func(t *testing.T, crashes bool) {
		c := clusterWithReloadableList(t, "a", `case "$1 $node $OCF_RESKEY_items" in
"reload-agent node3 a,b") touch b-mounted; exit 1 ;;
"stop node3 a,b") if mkdir removing; then sleep 6; rm b-mounted; fi 2>/dev/null ;;
esac`)
		c.run(1, "crm_resource -r shares -p items -v a,b")
		c.awaitCreation("removing")
		if crashes {
			handoverFaults["crash"](c)
		}
		c.awaitCreation("b-node1")
		c.awaitIdle(1)
		if c.hasFile("b-mounted") {
			t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
		}
	})
}

// This test checks which parameters a stop uses if it is requested during a reload. The stop must use the new
// parameters from the reload. Fencing is disabled. While a reload on node3 is adding item b, a network outage makes all
// nodes lose quorum, so node3 queues a stop behind the reload. The reload succeeds, and the stop must then deactivate
// item b too, because the service later starts on node1. In the control case, the outage begins after the reload has
// ended.
func TestStopQueuedBehindReloadUsesNewParameters(t *testing.T) {
	withControl(t, func(t *testing.T, overlaps bool) {
		c := clusterWithReloadableList(t, "a", `case "$1 $node" in
"reload-agent node3") `+awaitResume+` ;;
"stop node3") sleep 2; touch stopped ;;
esac`)
		c.loadConfig(1, "op_defaults timeout=60s\nproperty stonith-enabled=false")
		c.awaitIdle(1)
		c.run(1, "crm_resource -r shares -p items -v a,b")
		c.awaitCreation("b-node3")
		if !overlaps {
			c.write("resume", 0o644, "")
			c.awaitIdle(1)
		}
		c.splitAll()
		c.pause(2 * time.Second)
		c.write("resume", 0o644, "")
		c.awaitCreation("stopped")
		c.run(3, "crm_standby -N node3 -l reboot -v on")
		c.mergeAll()
		c.awaitCreation("b-node1")
		c.awaitIdle(1)
		if c.hasFile("b-node3") {
			t.Errorf("the item b is active on node1 and node3:\n%s\n%s", c.read("list.log"), c.run(1, "crm_mon -1f"))
		}
	})
}
