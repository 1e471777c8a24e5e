// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/step"
)

// This test checks that a transition stops waiting for the result of a monitor if the monitor's resource is
// refreshed. The executor cancels the monitor during a refresh.
func TestRefreshDoesNotWaitForPendingMonitor(t *testing.T) {
	parallel(t)
	c := newCluster(t, 800, 3, unfencedConfig())
	c.slow["r0 monitor"] = 2 * time.Second
	for i := range c.nodes {
		c.boot(i)
	}
	first := func() bool {
		for _, n := range c.nodes {
			for _, op := range n.lrm.runs {
				if op.Resource == "r0" && op.Interval > 0 {
					return true
				}
			}
		}
		return false
	}
	c.waitFor("the first run of the monitor", 10*time.Second, first)
	c.dc().handleEvent(step.Cleanup{Token: 77, Req: crmd.CleanupRequest{Resource: "r0"}})
	c.waitFor("refresh", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
}

// This test checks that a refresh triggers a probe even if the DC itself has recently deleted the history of the
// same resource. An administrator removes r0. The DC deletes the history of r0, and ignores the CIB change that
// this deletion causes. Soon afterward, the administrator adds r0 again and refreshes it, which deletes the
// history a second time. The DC must not ignore the second deletion.
func TestRecreatedResourceIsProbedAfterRefresh(t *testing.T) {
	parallel(t)
	c := formedCluster(t, 810, unfencedConfig())
	d := c.dc()
	d.write(0, func(o *simNode) (cib.Version, error) {
		return o.apply(cib.Request{Op: cib.OpDelete, XPath: "//primitive[@id='r0']"})
	})
	c.waitFor("stop", 5*time.Second, func() bool { return c.isIdle() && len(c.check.where("r0")) == 0 })
	c.runFor(time.Second)
	c.configure("resources", `<resources><primitive id="r0" class="ocf" provider="pacemaker" type="Dummy"/></resources>`)
	c.waitFor("start", 5*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	d.handleEvent(step.Cleanup{Token: 77, Req: crmd.CleanupRequest{Resource: "r0"}})
	c.waitFor("the answer", 10*time.Second, func() bool { _, ok := d.replies[77]; return ok })
	c.waitFor("rest", 10*time.Second, func() bool { return c.isIdle() && c.allRunning() })
	c.checkCIBMatchesReality()
	c.checkHistoriesMatchCIB()
}
