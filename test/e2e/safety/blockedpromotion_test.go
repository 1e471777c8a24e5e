// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// blockedClone is a promotable clone with one instance. The promotion is blocked, because it is ordered after the
// start of a disabled resource.
const blockedClone = hookedService + "op monitor interval=3s role=Promoted\n" +
	"clone db svc meta promotable=true clone-max=1\n" +
	"primitive gate ocf:test:service params mark=gate meta target-role=Stopped\n" +
	"order gated Mandatory: gate:start db:promote\n"

// This test checks that an instance is still monitored after it has been recovered, even though its promotion is
// blocked. The test makes the instance fail twice, and the cluster must restart it both times. In the control
// case, the instance has no promotion score.
func TestRecoveredInstanceIsMonitoredWhilePromotionIsBlocked(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, blockedClone+"location home db 100: node3")
		defer c.logStatusAtEnd(1)
		if faulty {
			c.setPromotionScore(3, "100")
		}
		for range 2 {
			c.awaitCreation("active-node3")
			c.pause(8 * time.Second)
			c.check(os.Remove(c.path("active-node3")))
		}
		c.awaitCreation("active-node3")
	})
}

// This test checks that an instance is still monitored after a restart, even though its promotion is blocked. The
// test first makes the resource "fs" fail. The instance is ordered after fs, so both restart. The test then makes
// the instance fail, and the cluster must restart it again. In the control case, the instance has no promotion
// score.
func TestRestartedInstanceIsMonitoredWhilePromotionIsBlocked(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, blockedClone+"location home db 100: node3\n"+
			"primitive fs ocf:test:service params mark=fs op monitor interval=2s\n"+
			"location near fs 100: node1\norder first Mandatory: fs db")
		defer c.logStatusAtEnd(1)
		if faulty {
			c.setPromotionScore(3, "100")
		}
		for _, file := range []string{"fs-node1", "active-node3"} {
			c.awaitCreation(file)
			c.pause(8 * time.Second)
			c.check(os.Remove(c.path(file)))
		}
		c.awaitCreation("active-node3")
	})
}

// This test checks that the DC does not repeatedly try to start a monitor on an unreachable remote node. The
// remote node, node4, runs an instance of a promotable clone, and the promotion of that instance is blocked. The
// test makes the instance fail, waits for its recovery, and then powers off node1. The connection to node4 depends
// on a resource that can run only on node1, so the cluster cannot reconnect. When an unrelated group then fails,
// the DC must recover the group without delay. In the control case, the instance does not fail.
func TestMonitorIsNotRepeatedOnUnreachableRemoteNode(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHookedCluster(t, "")
		key := string(lab.NewKey())
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		}
		c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
		c.loadConfig(1, blockedClone+`location far db 200: node4
primitive node4 ocf:pacemaker:remote params server=127.0.0.14
location holder node4 100: node1
primitive net ocf:test:service params mark=net
location only net resource-discovery=exclusive inf: node1
order link Mandatory: net node4
primitive fs ocf:test:service params mark=fs op monitor interval=2s
primitive app ocf:test:service params mark=app
group other fs app
location home other resource-discovery=exclusive inf: node2`)
		c.awaitCreation("active-node4")
		c.setPromotionScore(4, "1000")
		c.pause(4 * time.Second)
		if faulty {
			c.check(os.Remove(c.path("active-node4")))
			c.pause(5 * time.Second)
		}
		c.powerOff(1)
		c.pause(35 * time.Second)
		if n := strings.Count(c.read("node2.log")+c.read("node3.log"), "an action did not run"); n > 1 {
			t.Errorf("%d transitions were aborted by an action that cannot run", n)
		}
		c.check(os.Remove(c.path("fs-node2")))
		c.pause(10 * time.Second)
		if !c.hasFile("fs-node2") || !c.hasFile("app-node2") {
			t.Errorf("the group has not been recovered after 10 s:\n%s", c.run(2, "crm_mon -1"))
		}
	})
}
