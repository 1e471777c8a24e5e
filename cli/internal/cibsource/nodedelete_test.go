// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibsource_test

import (
	"strings"
	"testing"
)

// This test checks that "crm node delete" requires confirmation for a node that was lost and has not been fenced.
// The node might still be running resources. If the node were deleted, the cluster would start a second copy of
// those resources on other nodes.
func TestDeletingUnfencedNodeRequiresConfirmation(t *testing.T) {
	for expected, refuses := range map[string]bool{"member": true, "down": false} {
		store := storeWith(t, `<configuration><nodes><node id="1" uname="node1"/></nodes></configuration><status>`+
			`<node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="`+expected+`"/></status>`)
		out, _ := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm node delete node1", "")
		if strings.Contains(out, "has not been fenced") != refuses {
			t.Errorf("with expected=%s, the output is %q", expected, out)
		}
	}
}

// This test checks that "crm node delete" requires confirmation if resources are still running on a node that has
// left the cluster. The node left while the cluster was in maintenance mode, so the node is not unclean and its
// resources were not stopped. No confirmation is required if the node's only active resource is a fence device.
func TestDeletingNodeWithActiveResourcesRequiresConfirmation(t *testing.T) {
	for agent, refuses := range map[string]bool{`class="lsb" type="web"`: true, `class="stonith" type="fence_pdu"`: false} {
		store := storeWith(t, `<configuration><crm_config><cluster_property_set id="o">`+
			`<nvpair id="m" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>`+
			`<nodes><node id="1" uname="node1"/></nodes><resources><primitive id="r" `+agent+`/></resources></configuration>`+
			`<status><node_state id="1" uname="node1" in_ccm="false" crmd="offline" join="down" expected="down">`+
			`<lrm id="1"><lrm_resources><lrm_resource id="r" `+agent+`>`+
			`<lrm_rsc_op id="r_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"/>`+
			`</lrm_resource></lrm_resources></lrm></node_state></status>`)
		out, _ := runOn(t, &startingDaemon{Store: store, outdated: store}, "crm node delete node1", "")
		if strings.Contains(out, "has not been fenced") != refuses {
			t.Errorf("with %s, the output is %q", agent, out)
		}
	}
}
