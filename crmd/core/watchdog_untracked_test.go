// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that deleting a resource on an isolated node does not prevent the node's watchdog reset. In
// maintenance mode, node3 is isolated, and an administrator deletes r0, the only resource on node3, from node3's
// CIB. The configuration of the other nodes still contains r0, so the watchdog must reset node3. The simulation
// fails the test if r0 runs on two nodes.
func TestWatchdogResetsIsolatedNodeDespiteResourceDeletion(t *testing.T) {
	parallel(t)
	for title, deletes := range namedVariants(t, map[string]bool{"control": false, "deletion": true}) {
		t.Run(title, func(t *testing.T) {
			c := armedCluster(t, withOption(fmt.Sprintf(head, "true", ""), "stonith-watchdog-timeout", "60s"))
			for _, r := range all[1:] {
				c.modify("constraints", `<rsc_location id="ban-`+r+`" rsc="`+r+`" node="node3" score="-INFINITY"/>`)
			}
			c.pinToNode3()
			c.nodes[0].changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			c.split(map[int]int{2: 1})
			c.runFor(10 * time.Second)
			for _, path := range []string{"//rsc_location[@id='at']", "//primitive[@id='r0']"} {
				if deletes {
					c.nodes[2].write(0, func(o *simNode) (cib.Version, error) {
						return o.apply(cib.Request{Op: cib.OpDelete, XPath: path})
					})
				}
			}
			c.runFor(2 * time.Minute)
			c.nodes[0].changeOption("maintenance-mode", "false")
			if c.runFor(3 * time.Minute); c.resets != 1 {
				c.fatalf("%d resets", c.resets)
			}
		})
	}
}
