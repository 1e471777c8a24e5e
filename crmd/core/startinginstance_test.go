// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a prerequisite that is still starting does not satisfy an order constraint with
// require-all=false. The resource r2 requires either r0 or r1. If r0 is disabled while r1 is still starting, r2
// must stop before r0 stops.
func TestPendingStartDoesNotSatisfyAnOrderWithRequireAllFalse(t *testing.T) {
	parallel(t)
	withControl(t, "the other prerequisite is still starting", func(t *testing.T, starting bool) {
		c := newCluster(t, 1, 3, strings.Replace(fencedConfig(), "<constraints/>", `<constraints><rsc_order id="after">
<resource_set id="either" sequential="false" require-all="false"><resource_ref id="r0"/><resource_ref id="r1"/></resource_set>
<resource_set id="dependent"><resource_ref id="r2"/></resource_set></rsc_order></constraints>`, 1)).bootAndSettle()
		c.setMeta("r1", "target-role", "Stopped")
		c.runFor(5 * time.Second)
		c.slow["r1 start"] = 15 * time.Second
		if starting {
			c.deleteElement("mm")
			c.runFor(time.Second)
		}
		c.modify("resources", `<primitive id="r0"><meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
		c.waitFor("the stop of r0", time.Minute, func() bool { return c.runningOn("r0") == "" })
		started := false
		for _, n := range c.nodes {
			started = started || n.lrm.active["r1"]
		}
		if on := c.runningOn("r2"); on != "" && !started {
			t.Errorf("r2 runs on %s although r0 has stopped and r1 has not finished its start", on)
		}
	})
}
