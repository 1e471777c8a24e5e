// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// This test checks that a stale cut_off attribute does not cause a reset. The attribute says that a node has been
// fenced from storage. It is stale if a DC of release 70c3bf3 unfenced the node, because that release
// did not know of the attribute. Here the node with the stale attribute restarts its cluster stack in maintenance
// mode, and must not reset itself.
func TestStaleRecordOfStorageFencingCausesNoReset(t *testing.T) {
	parallel(t)
	for name, cutOff := range namedVariants(t, map[string]string{"control with a cleared attribute": "false", "stale attribute": "true"}) {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 1, 3, withStorageFencing(fencedConfig())).bootAndSettle()
			c.modify("constraints", `<rsc_location id="at" rsc="r0" node="node3" score="INFINITY"/>`)
			c.modify("status", `<node_state id="3" cut_off="`+cutOff+`"/>`)
			c.runFor(10 * time.Second)
			c.dc().changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			for _, n := range c.nodes[1:] {
				n.shutDown()
				c.waitFor("shutdown", time.Minute, n.hasLeft)
			}
			c.runFor(10 * time.Second)
			c.restartStack(2)
			c.runFor(100 * time.Millisecond) // The unfencing of node3 is still running.
			c.restartStack(1)
			c.runFor(time.Minute)
			if c.resets > 0 || c.runningOn("r0") != "node3" {
				t.Errorf("G3: %d machines reset themselves, and r0 runs on %q", c.resets, c.runningOn("r0"))
			}
		})
	}
}

// This test checks that upgraded nodes do not rely on a watchdog that was disarmed before the upgrade. Node3 shuts
// down in maintenance mode while the cluster runs release 70c3bf3. That release disarms the watchdog
// during such a shutdown, but the CIB continues to show the watchdog as armed.
func TestUpgradedNodesDoNotRelyOnADisarmedWatchdog(t *testing.T) {
	parallel(t)
	c := armedCluster(t, watchdogConfig())
	c.pinToNode3()
	c.dc().changeOption("maintenance-mode", "true")
	c.runFor(5 * time.Second)
	c.requestShutdown(2)
	c.runFor(5 * time.Second)
	c.split(map[int]int{2: 1})
	c.runFor(time.Second)
	for _, n := range c.nodes[:2] {
		c.killCRM(n.i, time.Second)
	}
	for _, req := range []cib.Request{
		{Op: cib.OpDelete, XPath: "//nodes/node[@id='3']/instance_attributes"},
		{Op: cib.OpModify, Section: "status", Data: []byte(`<node_state id="3" watchdog="5"/>`)},
	} {
		for _, n := range c.nodes[:2] {
			if _, err := n.apply(req); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.runFor(time.Minute)
	c.dc().changeOption("maintenance-mode", "false")
	c.wantNode3NotFenced()
}
