// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// This test covers a node that joins and then crashes while its startup fencing is in progress. It checks how many
// times the node is fenced. The cluster starts without node3, and therefore fences node3. Before the fence device
// reports its result, node3 joins the cluster. Then node3 crashes before its probes have finished.
//
// If node3 is known to have booted before the fence agent started, the first fencing is sufficient. If node3
// booted later, or if its boot time is unknown, it must be fenced a second time.
func TestStartupFencingIsRepeatedOnlyIfTheTargetMayHaveBootedSince(t *testing.T) {
	parallel(t)
	for name, tc := range namedVariants(t, map[string]struct {
		bootAge  time.Duration
		fencings int
	}{
		"up before the agent started":    {bootAge: time.Hour, fencings: 1},
		"booted after the agent started": {bootAge: time.Second, fencings: 2},
		"unknown":                        {fencings: 2},
	}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 2410, 3, strings.Replace(fencedConfig(), "<nodes/>",
				`<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>`, 1))
			c.fenceAnswerDelay = 6 * time.Second
			c.boot(0)
			c.boot(1)
			c.waitFor("the device", time.Minute, func() bool { return c.fenced["node3"] > 0 })
			c.fenceAnswerDelay = 0
			c.runFor(2 * time.Second)

			c.slow["r0 monitor"] = 15 * time.Second
			c.nodes[2].bootAge = tc.bootAge
			c.boot(2)
			c.waitFor("the join", 2*time.Second, c.allJoined)
			c.runFor(3 * time.Second)
			c.crash(2)

			c.awaitRecovery(2 * time.Minute)
			c.wantFencings("node3", tc.fencings)
		})
	}
}
