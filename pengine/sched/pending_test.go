// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// pendingStartCIB is a CIB in which the resource "db" has a pending start. The parent of "db" is
// named "first", and the resource "ip" is ordered after that parent.
const pendingStartCIB = `<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="enable-startup-probes" value="false"/>
</cluster_property_set></crm_config><nodes><node id="1" uname="node1"/></nodes><resources>
<%[1]s id="first"><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></%[1]s>
<primitive id="ip" class="ocf" provider="pacemaker" type="Dummy"/>
</resources><constraints><rsc_order id="order" first="first" then="ip"/></constraints></configuration><status>
<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" on_node="node1" call-id="-1" rc-code="193"
 op-status="-1" interval="0" op-sequence="1" op-digest="%[2]s" transition-key="1:1:0:dc" transition-magic="-1:193;1:1:0:dc"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`

func TestDependentOfGroupOrCloneWaitsForPendingStart(t *testing.T) {
	for _, kind := range []string{"group", "clone"} {
		t.Run(kind, func(t *testing.T) {
			root, err := document.Parse(fmt.Appendf(nil, pendingStartCIB, kind, opdigest.All(nil)))
			if err != nil {
				t.Fatal(err)
			}
			res, err := sched.Schedule(sched.Input{CIB: root, Now: time.Unix(1600000000, 0)})
			if err != nil {
				t.Fatal(err)
			}
			inputs := map[string][]graph.Input{}
			for _, s := range res.Graph.Synapses {
				inputs[s.Actions[0].OperationKey] = s.Inputs
			}
			for _, pair := range [][2]string{{"db_start_0", "first_running_0"}, {"first_running_0", "ip_start_0"}} {
				found := false
				for _, in := range inputs[pair[1]] {
					found = found || in.OperationKey == pair[0]
				}
				if !found {
					t.Errorf("%s does not wait for %s:\n%s", pair[1], pair[0], graph.Marshal(res.Graph))
				}
			}
		})
	}
}
