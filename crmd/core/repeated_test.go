// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// A stop on a remote node is repeated because the executor died. The second attempt succeeds while the network is
// down, and the executor then restarts again. The controller must learn of the success from the new executor's
// snapshot, so that the node is not fenced.
func TestResultOfRepeatedStopSurvivesAnotherExecutorRestart(t *testing.T) {
	c, far := formedWithRemotes(t, 1, "")
	c.slow["r0 stop"] = 2 * time.Second
	c.placeR0("node1")
	c.awaitAgent(far, "r0", "stop", time.Second)
	far.lrm.restart()
	c.runFor(time.Second)
	c.cutRemote(far, 3*time.Second)
	c.runFor(2 * time.Second)
	far.lrm.restart()
	c.wantR0On("node1")
	if len(c.fenced) > 0 {
		c.fatalf("fenced: %v", c.fenced)
	}
}
