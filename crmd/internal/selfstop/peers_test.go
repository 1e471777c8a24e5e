// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package selfstop

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a node which stops without a DC tells its agents of the instances on other nodes. The pgsql
// agent, for example, deletes its lock file if it is demoted while no unpromoted instance is listed. The former primary
// could then start again with data that has diverged.
func TestNotificationVariablesListInstancesOnOtherNodes(t *testing.T) {
	const config = `<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
<nvpair id="m2" name="notify" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/></clone>
</resources><constraints/></configuration><status><node_state id="2" uname="node2"><lrm id="2"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="pgsql">
<lrm_rsc_op id="db_last_0" operation="%s" interval="0" call-id="1" op-status="0" rc-code="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	for _, c := range []struct {
		peer     string // the last operation on node2
		promoted bool   // whether the instance on node1 is promoted
		want     map[string]string
	}{
		{"start", true, map[string]string{
			"slave_uname": "node2", "unpromoted_uname": "node2", "slave_resource": "db:1", "master_uname": "node1",
			"active_uname": "node1 node2", "active_resource": "db:0 db:1", "inactive_resource": " ", "stop_uname": "node1",
		}},
		{"promote", false, map[string]string{"slave_uname": "node1", "master_uname": "node2", "promoted_resource": "db:1"}},
		{"stop", true, map[string]string{"slave_uname": " ", "active_uname": "node1", "inactive_resource": "db:1"}},
	} {
		t.Run(c.peer, func(t *testing.T) {
			cib, err := document.Parse(fmt.Appendf(nil, config, c.peer))
			if err != nil {
				t.Fatal(err)
			}
			db := Resource{ID: "db", Agent: lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "pgsql"}, Promoted: c.promoted}
			g, err := Plan(cib, Node{UUID: "1", Name: "node1", Active: []Resource{db}}, nil, time.Unix(1600000000, 0))
			if err != nil {
				t.Fatal(err)
			}
			checked := 0
			for _, s := range g.Synapses {
				a := s.Actions[0]
				if a.Primitive == nil {
					continue
				}
				checked++
				for name, want := range c.want {
					if got := a.Attr("CRM_meta_notify_" + name); got != want {
						t.Errorf("%s has notify_%s=%q, want %q", a.OperationKey, name, got, want)
					}
				}
			}
			if checked < 2 {
				t.Errorf("the plan has %d actions of db, want at least a notification and a stop", checked)
			}
		})
	}
}
