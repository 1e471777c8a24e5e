// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

func withDelayedFencing(t *testing.T) (c *cluster, target *simNode) {
	t.Helper()
	c = newCluster(t, 1, 3, fencedConfig()).bootAndSettle()
	c.configure("resources", deviceParameter("pcmk_delay_base", "30s"))
	return c, c.nodes[(c.dc().i+1)%3]
}

func (c *cluster) terminate(n *simNode) {
	c.setAttr(n.name, "terminate", "true")
	c.waitFor("fencing", 10*time.Second, c.isFencing)
}

func (c *cluster) spare(n *simNode) { c.setAttr(n.name, "terminate", "false") }

func TestDelayedFencingIsCanceledWhenNoLongerNeeded(t *testing.T) {
	parallel(t)
	const disabled = `<cluster_property_set id="o"><nvpair id="o1" value="false"/></cluster_property_set>`
	for name, tc := range namedVariants(t, map[string]struct{ cause, end func(*cluster, *simNode) }{
		"cleanup":                {(*cluster).failStopOn, func(c *cluster, _ *simNode) { c.cleanUp(crmd.CleanupRequest{FailuresOnly: true}) }},
		"no terminate attribute": {(*cluster).terminate, (*cluster).spare},
		"fencing is disabled":    {(*cluster).terminate, func(c *cluster, _ *simNode) { c.modify("crm_config", disabled) }},
	}) {
		withControl(t, name, func(t *testing.T, ends bool) {
			c, n := withDelayedFencing(t)
			tc.cause(c, n)
			want := 1
			if c.runFor(10 * time.Second); ends {
				tc.end(c, n)
				want = 0
			}
			c.runFor(2 * time.Minute)
			c.wantFencings(n.name, want)
			if c.isFencing() {
				c.fatalf("the fencing is still pending")
			}
		})
	}
}

func TestClearingTerminateAttributeDoesNotCancelManualFencing(t *testing.T) {
	parallel(t)
	c, n := withDelayedFencing(t)
	c.terminate(n)
	c.dc().handleEvent(step.Fence{Token: 1 << 41, Node: n.name, Action: "reboot"})
	c.runFor(5 * time.Second)
	c.spare(n)
	c.runFor(2 * time.Minute)
	c.wantFencings(n.name, 1)
}

func TestTerminateAttributeCanBeClearedAndSetAgain(t *testing.T) {
	parallel(t)
	c, n := withDelayedFencing(t)
	c.terminate(n)
	c.spare(n)
	c.runFor(time.Second)
	c.terminate(n)
	c.runFor(40 * time.Second)
	c.wantFencings(n.name, 1)
}

// This test checks that a fencing delay does not start over when the scheduler runs again and plans the same
// fencing.
func TestUnrelatedChangesDoNotRestartFencingDelay(t *testing.T) {
	parallel(t)
	c, n := withDelayedFencing(t)
	c.crash(n.i)
	c.waitFor("fencing", time.Minute, c.isFencing)
	for range 7 {
		c.cleanUp(crmd.CleanupRequest{})
		c.runFor(5 * time.Second)
	}
	c.wantFencings(n.name, 1)
}

// This test checks that a client's fencing request in a partition without quorum is neither canceled nor delayed when
// the scheduler runs. The scheduler never plans a fencing in such a partition, but a client is allowed to request one.
func TestSchedulerDoesNotDelayManualFencingInAMinorityPartition(t *testing.T) {
	parallel(t)
	withControl(t, "new plans", func(t *testing.T, replans bool) {
		c, n := withDelayedFencing(t)
		survivor := c.dc()
		c.crash(n.i)
		c.crash((n.i + 1) % 3)
		c.runFor(time.Minute)
		survivor.handleEvent(step.Fence{Token: 1 << 41, Node: n.name, Action: "reboot"})
		for i := range 7 {
			if c.runFor(5 * time.Second); replans {
				c.setClusterOption("batch-limit", strconv.Itoa(20+i))
			}
		}
		c.wantFencings(n.name, 1)
	})
}
