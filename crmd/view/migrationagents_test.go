// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/transition/graph"
)

func TestMigrationCountsAsRunningUntilResultOrTimeout(t *testing.T) {
	const (
		record = `<lrm_resource id="svc"><lrm_rsc_op id="svc_migrate_to_0" operation="migrate_to" transition-key="key" ` +
			`op-longest-timeout="60000" %s/></lrm_resource>`
		container = `<lrm_resource id="vm"><lrm_rsc_op id="vm_last_0" operation="start" call-id="2" op-status="0" rc-code="0"/></lrm_resource>`
		states    = `<cib><status><node_state id="3"><lrm><lrm_resources>%s</lrm_resources></lrm></node_state>` +
			`<node_state id="g" container="vm"><lrm><lrm_resources>%s</lrm_resources></lrm></node_state></status></cib>`
		wait = time.Minute + killGrace
	)
	pending, finished := fmt.Sprintf(record, `call-id="-1" op-status="-1"`), fmt.Sprintf(record, `call-id="4" op-status="0" rc-code="0"`)
	for title, tc := range map[string]struct {
		onHost, inGuest string
		isOrdered       bool
		want            time.Duration
	}{
		"pending":            {pending, "", false, wait},
		"only ordered":       {"", "", true, wait},
		"finished":           {finished, "", true, 0},
		"disconnected":       {fmt.Sprintf(record, `call-id="4" op-status="8" rc-code="1"`), "", false, wait},
		"timed out":          {fmt.Sprintf(record, `call-id="4" op-status="2" rc-code="1"`), "", false, 0},
		"in its guest":       {container, pending, false, wait},
		"in a foreign guest": {"", pending, false, 0},
	} {
		t.Run(title, func(t *testing.T) {
			root, err := document.Parse(fmt.Appendf(nil, states, tc.onHost, tc.inGuest))
			if err != nil {
				t.Fatal(err)
			}
			c := &Cluster{Root: root, Peers: peer.New()}
			if tc.isOrdered {
				a := &graph.Action{OnNodeUUID: "3", Primitive: &graph.Primitive{ID: "svc"}}
				a.Attributes = []graph.Attr{{Name: "CRM_meta_timeout", Value: "60000"}}
				c.noteMigrationAgent(a, "key")
			}
			for _, want := range []time.Duration{tc.want, 0, 0} {
				c.NoteArrivals()
				if _, left := c.RunningMigration("3"); left != want {
					t.Fatalf("after %v, %v are left; want %v", c.Now.Mono, left, want)
				}
				c.Now.Mono += wait
			}
		})
	}
}
