// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// withDependentGroup puts r1, r2 and r3 into a group that prefers node2. The group is ordered after r0, which prefers node3.
func withDependentGroup(config string) string {
	return strings.NewReplacer(`<primitive id="r1"`, `<group id="g"><primitive id="r1"`,
		`<primitive id="fence"`, `<primitive id="r3" class="ocf" provider="pacemaker" type="Dummy"/></group><primitive id="fence"`,
		"</constraints>", `<rsc_order id="after" first="r0" then="g"/></constraints>`,
	).Replace(preferNode(preferNode(config, "node3", "r0"), "node2", "g"))
}

// This test checks that a dependent group stops completely before its lost prerequisite r0 starts again. The
// scheduler runs again while the group is still stopping. If r0 started too early, a later scheduler run would
// find r0 running, and would never restart the remaining members of the group.
func TestDependentsRestartAfterLossOfPrerequisite(t *testing.T) {
	parallel(t)
	cases := map[string]struct{ fault, event func(*cluster) }{
		"node is lost":   {func(c *cluster) { c.crash(2) }, func(c *cluster) { c.boot(2) }},
		"resource fails": {func(c *cluster) { c.crashResource("r0") }, func(c *cluster) { c.startRefresh("r0") }},
	}
	for name, test := range namedVariants(t, cases) {
		t.Run(name, func(t *testing.T) {
			withControl(t, "the node rejoins or the failure is cleared", func(t *testing.T, interrupted bool) {
				c := newCluster(t, 1, 3, withDependentGroup(fencedConfig())).bootAndSettle()
				c.slow["r2 stop"], c.slow["r3 stop"], c.log = 10*time.Second, 10*time.Second, nil
				test.fault(c)
				c.awaitAgent(c.nodes[1], "r3", "stop", time.Minute)
				c.runFor(5 * time.Second)
				if interrupted {
					test.event(c)
				}
				c.waitFor("the start of r0", time.Minute, c.runsOnce("r0"))
				if on := c.runningOn("r1"); on != "" {
					t.Errorf("r0 starts again while r1 still runs on %s", on)
				}
				c.runFor(time.Second)
				c.setClusterOption("batch-limit", "30") // Any change makes the DC plan again.
				c.runFor(20 * time.Minute)
				if c.countLogged("node2 stopped r1") == 0 {
					t.Error("r1 was never restarted")
				}
			})
		})
	}
}
