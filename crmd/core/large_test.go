// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

var simResources = flag.Int("sim.resources", tier.Pick(16, 48), "resources of the large cluster")

func TestLargeClusterRecoversFromLossOfFourNodes(t *testing.T) {
	parallel(t)
	var more strings.Builder
	for i := len(all); i < *simResources; i++ {
		fmt.Fprintf(&more, `<primitive id="r%d" class="ocf" provider="pacemaker" type="Dummy">
<operations><op id="r%[1]dm" name="monitor" interval="60s"/></operations></primitive>`, i)
	}
	c := newCluster(t, 1, 16, strings.NewReplacer("</resources><constraints/>", more.String()+`</resources><constraints/>
<rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>`,
		"node1 node2 node3 node4 node5", "node13 node14 node15 node16").Replace(fencedConfig()))
	for i := range c.nodes {
		c.boot(i)
	}
	c.waitFor("all started", 10*time.Minute, func() bool { return c.check.starts >= *simResources && c.isIdle() })
	before, lost := c.dc().core.dc.Transition(), 0
	for _, n := range c.nodes[12:] {
		delete(n.lrm.active, "fence")
		lost += len(n.lrm.active)
		c.crash(n.i)
	}
	took := c.waitFor("recovery", 10*time.Minute, func() bool { return c.check.starts >= *simResources+lost })
	transitions := c.dc().core.dc.Transition() - before
	c.waitFor("the end of the recovery", 10*time.Minute, c.isIdle)
	if total := c.dc().core.dc.Transition() - before; total != 2 {
		c.fatalf("%d transitions, want one for the recovery and one that follows the fencing", total)
	}
	t.Logf("%d of %d resources were back after %v; transitions: %d", lost, *simResources, took, transitions)
	if lost < *simResources/5 || transitions != 1 || len(c.fenced) != 4 || c.check.starts != *simResources+lost {
		c.fatalf("%d transitions, %d starts, fenced %v", transitions, c.check.starts, c.fenced)
	}
	c.checkCIBMatchesReality()
}
