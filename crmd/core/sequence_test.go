// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

func TestMonitorFailureIsRecoveredAfterControllerRestart(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 1, fencedConfig())
	c.killCRM(c.nodeRunning("r0").i, 100*time.Millisecond)
	c.runFor(5 * time.Second)
	c.crashResource("r0")
	c.waitFor("recovery", time.Minute, c.runsOnce("r0"))
}

func TestLostRemoteNodeIsFencedAfterControllerRestart(t *testing.T) {
	parallel(t)
	c, far := formedWithRemotes(t, 1, "")
	c.killCRM(c.holderOf(far), 100*time.Millisecond)
	c.runFor(5 * time.Second)
	c.crashRemote(far)
	c.waitFor("recovery", time.Minute, c.runsOnce("r0"))
}
