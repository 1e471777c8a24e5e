// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// This test checks that neither the watchdog nor SBD can fence a node that has shut down cleanly. Both methods
// require the target to reset itself, which a node no longer does after a shutdown. Node2 shuts down, and the CIB
// then records a migration of r0 to node2. Node2 must not count as fenced, and r0 must not start on another node.
func TestSelfFencingFailsForAMigrationTargetThatHasShutDown(t *testing.T) {
	parallel(t)
	forEachMethod(t, testDepartedMigrationTarget)
}

func testDepartedMigrationTarget(c *cluster) {
	c.pinToNode3()
	c.requestShutdown(1)
	c.runFor(5 * time.Second)
	c.modify("status", `<node_state id="3"><lrm id="3"><lrm_resources><lrm_resource id="r0">
		<lrm_rsc_op id="r0_migrate_to_0" operation="migrate_to" operation_key="r0_migrate_to_0" interval="0" on_node="node3"
			call-id="999" rc-code="0" op-status="0" op-sequence="999" migrate_source="node3" migrate_target="node2"
			transition-key="1:1:0:00000001-0000-4000-8000-000000000000"/>
		</lrm_resource></lrm_resources></lrm></node_state>`)
	c.runFor(time.Minute)
	if document.Child(document.ByID(c.dc().root, "node_state", "2"), "lrm") == nil {
		c.fatalf("node2 counts as fenced")
	}
	if on := c.runningOn("r0"); on != "" {
		c.fatalf("r0 was started on %s, although it may run on node2", on)
	}
}
