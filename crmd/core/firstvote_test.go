// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that a late fencing result does not evict a rebooted target, even if the
// target's uptime is unknown. The target reboots and rejoins before the slow fence agent
// reports success. A node normally reports its uptime in its election vote. Here the target
// cannot store the CIB, so it reports a false uptime in order to lose the election.
func TestLateFencingResultIsIgnoredIfUptimeIsUnknown(t *testing.T) {
	parallel(t)
	withControl(t, "the node cannot store the CIB", func(t *testing.T, unfit bool) {
		c := newCluster(t, 2, 3, strings.Replace(fencedConfig(), "<nodes/>", `<nodes><node id="3" uname="node3"/></nodes>`, 1))
		c.fenceAnswerDelay = 40 * time.Second
		c.boot(0)
		c.boot(1)
		c.waitFor("the reboot", time.Minute, func() bool { return c.fenced["node3"] > 0 })
		c.runFor(5 * time.Second)
		n := c.nodes[2]
		c.split(map[int]int{n.i: 1})
		c.boot(n.i)
		c.runFor(2 * time.Second)
		if unfit {
			n.write(0, func(o *simNode) (cib.Version, error) {
				return o.attr(cib.AttrUpdate{Node: n.name, Name: cib.AttrStorage, Value: "full"})
			})
		}
		c.runFor(2 * time.Second)
		c.heal()
		c.runFor(time.Minute)
		if !n.crm {
			c.fatalf("the new boot of %s has left the cluster: %v", n.name, n.exited)
		}
	})
}
