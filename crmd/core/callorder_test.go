// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd/queue"
)

// This test checks that an injected failure causes exactly one recovery after the executor has lost its journal.
// Without the journal, the executor's call IDs start at 1 again. An administrator then injects a resource failure. The
// record of that failure must get a call ID from the new sequence. A high call ID from the old sequence would make the
// failure look newer than its own recovery. The cluster would then recover the resource a second time.
func TestInjectedFailureIsRecoveredOnceAfterCallIDsAreReset(t *testing.T) {
	parallel(t)
	c := newCluster(t, 2, 3, onlyR0OnNode3(fencedConfig())).bootAndSettle()
	n := c.nodes[2]
	// Start with a high call ID, as on a node that has been up for a long time.
	n.lrm.begin(queue.Saved{LastCall: 100_000})
	n.deliverLater("lrm", 100*time.Millisecond, step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	c.runFor(30 * time.Second)
	n.lrm.begin(queue.Saved{})
	n.deliverLater("lrm", 100*time.Millisecond, step.LRMSnapshot{Snapshot: n.lrm.snapshot()})
	c.runFor(30 * time.Second)
	n.handleEvent(step.Fail{Token: 1 << 40, Resource: "r0", Node: n.name})
	c.runFor(time.Minute)
	c.setClusterOption("batch-limit", "20") // Any change makes the scheduler read the history again.
	c.runFor(time.Minute)
	if stops := c.countLogged("executing - rsc:r0 action:stop"); stops != 1 || !c.allRunning() {
		c.fatalf("r0 was stopped %d times, and runs on %q", stops, c.runningOn("r0"))
	}
	c.checkMonitors()
}
