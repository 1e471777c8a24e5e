// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"strings"
	"testing"
	"time"
)

// An administrator gets rid of a probe failure by turning off the probes on that node and cleaning up.
func TestClearedProbeFailureDoesNotDisturbTheShutdown(t *testing.T) {
	for _, restart := range []string{"none", "controller"} {
		for _, dc := range []string{"with a DC", "without a DC"} {
			t.Run(restart+"/"+dc, func(t *testing.T) {
				const unmanaged = `<meta_attributes id="mm"><nvpair id="mm1" name="is-managed" value="false"/></meta_attributes>`
				config := strings.Replace(fencedConfig(), `<operations><op id="r0m"`, unmanaged+`<operations><op id="r0m"`, 1)
				c := newCluster(t, 2, 3, preferNode(config, "node1", all...))
				c.failures["r0 monitor node3"], c.failures["r0 stop node3"] = 1, 1
				for i := range c.nodes {
					c.boot(i)
				}
				c.runFor(30 * time.Second)
				c.modify("constraints", `<rsc_location id="never" rsc="r0" node="node3" score="-INFINITY" resource-discovery="never"/>`)
				c.startRefresh("r0")
				c.runFor(5 * time.Second)
				c.setMeta("r0", "is-managed", "true")
				c.waitFor("start", time.Minute, c.allRunning)
				if restart == "controller" {
					c.killCRM(2, 100*time.Millisecond)
				}
				c.runFor(30 * time.Second)
				if dc == "with a DC" {
					c.stopStack(c.nodes[2])
				} else {
					c.shutDownWithoutDC(c.nodes[2])
				}
				if len(c.fenced) > 0 || c.countLogged("node1 stopped r0")+c.countLogged("exiting without completing the shutdown") > 0 {
					c.fatalf("the shutdown of an idle node failed or stopped r0; fenced: %v", c.fenced)
				}
			})
		}
	}
}
