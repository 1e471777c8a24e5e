// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// loseAgainAndReadmit isolates the node that runs r0 (the argument "host") and makes that node hang. The method
// then lets the isolated DC form a quorum with the third node (the argument "witness"). Finally, it checks that
// the hung node is fenced again. The simulation also fails the test if r0 starts elsewhere while r0 still runs on
// the hung node.
func (c *cluster) loseAgainAndReadmit(dc, witness, host *simNode) {
	c.t.Helper()
	c.split(map[int]int{dc.i: 1, host.i: 2})
	host.delayRingInput(time.Hour)
	c.runFor(2 * time.Second)
	before := c.fenced[host.name]
	c.part = map[int]int{host.i: 2}
	c.adoptCIB(dc, witness)
	c.membership()
	c.runFor(3 * time.Minute)
	c.wantFencings(host.name, before+1)
}

// This test checks that a DC ignores the outdated result of a fencing after the DC has been isolated. The other
// nodes consider the DC fenced by its watchdog, but the DC is never reset.
//
// Node1, the DC, is isolated while it waits for a slow power switch to fence node3. Node1 runs no resources, so
// its watchdog does not reset it. Meanwhile, node3 reboots, takes over r0 and is lost again. When node1 regains
// quorum, it must fence node3 again.
func TestDCIgnoresAStaleFencingResultAfterBeingPresumedFenced(t *testing.T) {
	parallel(t)
	config := strings.Replace(fencedConfig(), "node1 node2 node3 node4 node5", "node3", 1)
	c := newCluster(t, 1, 3, withOption(config, "stonith-watchdog-timeout", "10s"))
	c.nodes[2].noWatchdog = true
	for i := range c.nodes {
		c.boot(i)
		c.runFor(time.Second)
	}
	dc, witness, host := c.nodes[0], c.nodes[1], c.nodes[2]
	c.awaitRecovery(time.Minute)
	c.configure("resources", deviceParameter("pcmk_reboot_timeout", "120s"))
	c.modify("constraints", `<rsc_location id="idle" rsc-pattern="r[0-9]" node="node1" score="-INFINITY"/>`)
	c.modify("constraints", `<rsc_location id="runner" rsc="fence" node="node1" score="1000"/>`)
	c.prefer(host)

	c.fenceAnswerDelay = 100 * time.Second
	c.crash(host.i)
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[host.name] > 0 })
	c.fenceAnswerDelay = 0
	c.split(map[int]int{dc.i: 1})
	c.runFor(5 * time.Second)
	c.bootBeside(host)
	c.loseAgainAndReadmit(dc, witness, host)
}

// rebootFromIsolation returns a cluster in which the isolated node1 has requested the reboot of another node.
// Node1 is still waiting for the slow power switch to answer. The second result is the fencing target, which has
// already rebooted and runs r0. The third result is the time at which the switch will answer. The majority does
// not fence node1, because node1 shut down cleanly before it was isolated and restarted.
func rebootFromIsolation(t *testing.T, size int) (c *cluster, host *simNode, answerAt time.Duration) {
	t.Helper()
	c = newCluster(t, 1, size, fencedConfig()).bootAndSettle()
	isolated, host := c.nodes[0], c.nodes[size-1]
	c.prefer(host)
	isolated.shutDown()
	c.waitFor("shutdown", time.Minute, isolated.hasLeft)
	c.split(map[int]int{isolated.i: 1})
	c.runFor(5 * time.Second)
	c.restartStack(isolated.i)
	c.runFor(30 * time.Second)
	// Restart the controller of node2, so that the isolated node1 has the longer uptime.
	c.killCRM(1, 100*time.Millisecond)
	c.runFor(5 * time.Second)

	c.fenceAnswerDelay = 50 * time.Second
	isolated.handleEvent(step.Fence{Token: 7777, Node: host.name, Action: "reboot"})
	c.waitFor("the device", time.Minute, func() bool { return c.fenced[host.name] > 0 })
	answerAt, c.fenceAnswerDelay = c.now+c.fenceAnswerDelay, 0
	c.runFor(10 * time.Second)
	c.bootBeside(host)
	return c, host, answerAt
}

// This test checks that a formerly isolated node ignores the late result of its own fencing request. Node1 starts
// its cluster stack while it is isolated, and fences node3 with a slow power switch. Node3 reboots, takes over r0
// and is lost again. Node1 then regains quorum as the DC, and must fence node3 again.
func TestFormerlyIsolatedNodeIgnoresStaleFencingResult(t *testing.T) {
	parallel(t)
	t.Run("answer follows the quorum view", func(t *testing.T) {
		c, host, _ := rebootFromIsolation(t, 3)
		c.loseAgainAndReadmit(c.nodes[0], c.nodes[1], host)
	})
	t.Run("answer precedes the quorum view", func(t *testing.T) {
		c, host, answerAt := rebootFromIsolation(t, 3)
		c.runFor(answerAt - 2200*time.Millisecond - c.now)
		c.after(1500*time.Millisecond, func() { c.nodes[0].last["quorum"] = answerAt + 200*time.Millisecond })
		c.loseAgainAndReadmit(c.nodes[0], c.nodes[1], host)
	})
}

// This test checks that the majority does not recover r0 on the basis of an outdated fencing result from another
// partition. The isolated node1 fences node5, but then stalls, and announces the success only after node1 has
// merged with the majority. By then, node5 has rebooted, has started r0 and has been lost again.
func TestMajorityIgnoresStaleFencingResultFromMinority(t *testing.T) {
	parallel(t)
	c, host, answerAt := rebootFromIsolation(t, 5)
	isolated := c.nodes[0]
	c.fenceOK = func(string) bool { return false }
	c.split(map[int]int{isolated.i: 1, host.i: 2})
	host.delayRingInput(time.Hour)
	c.runFor(answerAt - 100*time.Millisecond - c.now)
	isolated.delayRingInput(time.Second)
	c.runFor(500 * time.Millisecond)
	c.part = map[int]int{host.i: 2}
	c.adoptCIB(isolated, c.nodes[1])
	c.membership()
	c.runFor(time.Minute) // The simulation fails the test if r0 starts while it runs on the target.
}
