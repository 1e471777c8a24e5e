// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// newClusterWithSeparateCIB starts three nodes, of which node1 is the DC. The executor of
// node3 and the CIB daemon of the given node each run under a separate "quorate run" process,
// so that a test can stop them individually.
func newClusterWithSeparateCIB(t *testing.T, node int, config string) *cluster {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	if node == 1 {
		c.startWithSeparateDaemon(1, "cibd")
	} else {
		c.start(1)
	}
	c.awaitFirstDC()
	c.start(2)
	c.awaitOnline(1, 2)
	if node == 3 {
		c.startDaemons(3, "cibd")
		c.startDaemons(3, "lrmd")
		c.startDaemons(3, "messagingd,pengined,transitiond,crmd")
	} else {
		c.startWithSeparateDaemon(3, "lrmd")
	}
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+config)
	c.awaitIdle(1)
	return c
}

// executorEvents lists events that a test applies to the executor of node3 while a CIB daemon
// is down. The case of interest is the clean restart, because it erases the operation results
// that the executor has stored. The other two entries keep those results, and serve as control
// cases.
var executorEvents = map[string]func(*cluster){
	"control": func(*cluster) {},
	"crash":   executorDisturbances["crash"],
	"restart": executorDisturbances["restart"],
}

// finishActionDuringCIBOutage lets an action on node3 finish while the CIB daemon of the given node is down. It kills
// that daemon, and lets the paused action succeed. It then calls the function disturb, which acts on the executor of
// node3. Finally, it starts the CIB daemon again, about three seconds after the kill.
func (c *cluster) finishActionDuringCIBOutage(node int, disturb func(*cluster)) {
	c.pause(time.Second)
	c.signal(node, "cibd", syscall.SIGKILL)
	c.write("resume", 0o644, "")
	c.pause(500 * time.Millisecond)
	disturb(c)
	c.pause(1500 * time.Millisecond)
	c.startDaemons(node, "cibd")
}

// This test checks that a node is not fenced if the result of a successful stop is lost. The
// stop on node3 finishes while a CIB daemon is down, so the result cannot be recorded. The
// executor of node3 is then restarted cleanly, which erases the executor's own copy of the
// result.
func TestNodeIsNotFencedIfExecutorRestartLosesAStopResult(t *testing.T) {
	for title, tc := range map[string]struct {
		cibNode int
		event   string
	}{
		"DC control": {1, "control"}, "DC crash": {1, "crash"}, "DC restart": {1, "restart"},
		"local restart": {3, "restart"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newClusterWithSeparateCIB(t, tc.cibNode,
				hookedService+"op stop timeout=10s"+preferNode3+"\nproperty cluster-delay=10s")
			c.awaitService(3)
			c.write("hook-stop-node3", 0o644, awaitResume)
			c.loadConfig(2, "location home svc 100: node2")
			c.awaitCreation("ran-stop-node3")
			c.finishActionDuringCIBOutage(tc.cibNode, executorEvents[tc.event])
			lab.Until(t, limit, "the service moves or its node is fenced", func() error {
				if c.fencings() > 0 {
					return nil
				}
				return c.runsOn(2)()
			})
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced although its stop succeeded:\n%s", c.run(2, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a stop that fails while the executor is shutting down still gets its node fenced.
func TestStopThatFailsDuringExecutorShutdownCausesFencing(t *testing.T) {
	c := newHookedCluster(t, hookedService+"op stop timeout=60s"+preferNode3)
	c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 5s")
	c.awaitIdle(1)
	c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 2; exit 1")
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitCreation("ran-stop-node3")
	handoverFaults["restart"](c)
	c.awaitService(1)
	if c.fencings() == 0 {
		t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
	}
}
