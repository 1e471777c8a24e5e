// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that the result of a repeated stop on a remote node is not lost. The remote executor dies
// during a stop, so the controller repeats the stop. The second attempt succeeds while the network is down, and
// the remote executor then restarts again. The controller must learn of the success from the new executor's
// snapshot, and the remote node must not be fenced.
func TestResultOfRepeatedStopSurvivesExecutorRestart(t *testing.T) {
	parallel(t)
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
