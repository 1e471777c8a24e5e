// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"
)

// This test checks that r2 does not start until its prerequisite r0 is really running. The resource r0 runs on a remote
// node. The cluster node that hosts the remote connection is isolated and loses quorum, so that node stops r2 and then
// r0. The majority partition does not learn that the resources have stopped, and its CIB still shows r0 as running. The
// majority must not rely on that outdated record.
func TestDependentWaitsWhileRemoteStateIsUnknown(t *testing.T) {
	parallel(t)
	for name, config := range namedVariants(t, map[string][]string{
		"the holder has released the node":  nil,
		"the holder has kept the node":      {"far stop"},
		"the stop of r0 is still under way": {"r0 stop"},
	}) {
		t.Run(name, func(t *testing.T) {
			c := withEditedRemotes(t)
			holder := c.nodes[c.holderOf(c.remote("far"))]
			c.modify("constraints", `<rsc_location id="l3" rsc="r2" node="`+holder.name+`" score="1000"/>
<rsc_order id="ord" first="r0" then="r2"/>`)
			c.runFor(10 * time.Second)
			c.slow["far start"] = time.Second
			for _, op := range config {
				c.slow[op] = 5 * time.Second
			}
			stops, starts := c.countLogged("stopped r0"), c.countLogged("starts r2")
			c.split(map[int]int{holder.i: 1})
			c.waitFor("start of r2", time.Minute, func() bool { return c.countLogged("starts r2") > starts })
			if c.countLogged("stopped r0") == stops || c.runningOn("r0") == "" {
				c.fatalf("r2 started while r0 was stopped or stopping")
			}
		})
	}
}
