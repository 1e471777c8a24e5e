// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
)

// shutDownCutOff disconnects a node from its messaging daemon and then shuts the node down. The node thus has to
// stop its resources without a DC.
func (n *simNode) shutDownCutOff() {
	n.inGroup, n.noBus = false, true
	n.handleEvent(step.GroupLost{})
	n.c.after(0, n.shutDown)
}

// This test checks that the cluster does not stop a prerequisite too early after a failed demotion. The order
// constraint is "start r2, then promote dbs". The demotion of the promoted instance of dbs fails, so the instance
// counts as promoted until it has stopped. The cluster must therefore stop the instance before it stops r2.
func TestPrerequisiteStopsLastAfterFailedDemotion(t *testing.T) {
	parallel(t)
	for name, shutDown := range namedVariants(t, map[string]func(*simNode){"with a DC": (*simNode).shutDown, "without a DC": (*simNode).shutDownCutOff}) {
		t.Run(name, func(t *testing.T) {
			config := strings.Replace(withPromotable(fencedConfig(), ""), `<constraints/>`, `<constraints>
				<rsc_order id="o9" first="r2" first-action="start" then="dbs" then-action="promote"/>
				<rsc_location id="l9" rsc="dbs" role="Promoted" node="node3" score="1000"/></constraints>`, 1)
			c := newCluster(t, 8, 3, preferNode(config, "node3", "r2")).bootAndSettle()
			c.runFor(30 * time.Second)
			n := c.nodes[2]
			if !n.lrm.promoted[cloned] || !n.lrm.active["r2"] {
				c.fatalf("node3 does not run r2 and the promoted instance")
			}
			c.failures["db demote node3"] = 1
			c.slow["db stop"], c.slow["r2 stop"] = 10*time.Second, time.Second
			shutDown(n)
			c.awaitAgent(n, "r2", "stop", time.Minute)
			if n.lrm.promoted[cloned] {
				c.fatalf("r2 is stopped while db is promoted")
			}
		})
	}
}
