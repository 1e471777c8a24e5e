// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a fence agent is not started if the target has rebooted and rejoined. The controller calls
// RecheckFence just before it starts an agent. That call must return an error here, even if the power device is not the
// first device in its fencing level. The test slows down the scheduler, so that the DC has not canceled the fencing yet
// and RecheckFence has to detect the reboot by itself.
func TestSecondFenceDeviceDoesNotRunAfterTargetReboot(t *testing.T) {
	parallel(t)
	withControl(t, "second device", func(t *testing.T, hasFirst bool) {
		c := levelCluster(t, harmlessAgent, hasFirst)
		target := c.nodes[(c.dc().i+1)%3]
		isSwitch := func(r step.RunFence) bool { return r.Device.ID == "fence" }
		c.deadDevice, c.fenceRuns = "fence", nil
		c.crash(target.i)
		c.waitFor("the order", time.Minute, func() bool { return slices.ContainsFunc(c.fenceRuns, isSwitch) })
		run := c.fenceRuns[slices.IndexFunc(c.fenceRuns, isSwitch)]
		runner := c.nodes[slices.IndexFunc(c.nodes, func(n *simNode) bool { return n.id == run.Run.To })]
		c.schedulerDelay = 10 * time.Second
		c.boot(target.i)
		c.waitFor("the join", 8*time.Second, c.allJoined)
		if runner.core.RecheckFence(run) == nil {
			t.Errorf("%s may still start the agent against the new boot of %s", runner.name, target.name)
		}
	})
}
