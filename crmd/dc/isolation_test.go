// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

func TestIsolatedNodeGetsTimeToStopResources(t *testing.T) {
	op := func(rsc, operation string, rc, ms int) string {
		return fmt.Sprintf(`<lrm_resource id="%[1]s"><lrm_rsc_op id="%[1]s_monitor_5000" operation="monitor" rc-code="0" exec-time="900"/>`+
			`<lrm_rsc_op id="%[1]s_last_0" operation="%[2]s" rc-code="%[3]d" exec-time="%[4]d"/></lrm_resource>`, rsc, operation, rc, ms)
	}
	guest := strings.Replace(op("guest", "start", 0, 300), ">", ` class="ocf" provider="pacemaker" type="remote" container="vm">`, 1)
	for _, tc := range []struct {
		ops  string
		want time.Duration
	}{
		{"", 120 * time.Millisecond},
		{op("ip", "start", 0, 100), 240 * time.Millisecond},
		{op("ip", "start", 0, 300) + op("fs", "start", 0, 500), 1680 * time.Millisecond},
		{op("ip", "start", 0, 300) + op("fs", "stop", 0, 500) + op("db", "monitor", 7, 500), 640 * time.Millisecond},
		{guest, 1680 * time.Millisecond},
		{op("db", "start", 0, 20000), 3 * time.Second},
	} {
		v := view.New(view.DefaultConfig(1, "node1", func() string { return "boot" }), step.Time{})
		root, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="Off"/></cluster_property_set></crm_config></configuration>` +
			`<status><node_state id="2" uname="node2"><lrm id="2"><lrm_resources>` + tc.ops + `</lrm_resources></lrm></node_state>` +
			`<node_state id="guest" uname="guest">` + op("web", "start", 0, 500) + `</node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		v.Root, v.HaveQuorum, v.Quorum.Quorate = root, true, true
		v.Peers.Get(2).Isolated = peer.MarkAt(0)
		v.ReadOptions()
		if got := isolationWaitLeft(v); got != tc.want {
			t.Errorf("the DC waits %v, want %v, after a node ran\n%s", got, tc.want, tc.ops)
		}
	}
}
