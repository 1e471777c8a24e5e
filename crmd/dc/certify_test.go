// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd/certificate"
)

// This test checks that a stop does not justify a start elsewhere if a monitor with role=Stopped has found the
// resource since.
func TestCertificateReportsCopyFoundByStoppedRoleMonitor(t *testing.T) {
	const state = `<node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_stop_0" operation="stop" interval="0" call-id="1" op-status="0" rc-code="0"
 transition-key="1:1:0:%[1]s"/>
<lrm_rsc_op id="db_monitor_7000" operation_key="db_monitor_7000" operation="monitor" interval="7000" call-id="2" op-status="0"
 rc-code="%[2]d" transition-key="2:1:7:%[1]s"/>
</lrm_resource></lrm_resources></lrm></node_state>`
	for exit, want := range map[int]certificate.Kind{7: certificate.Stopped, 0: certificate.MayRun} {
		d := controllerWith(t, fmt.Sprintf(state, "11111111-2222-3333-4444-555555555555", exit))
		document.Add(document.At(d.Root, "configuration", "resources"), "primitive",
			"id", "db", "class", "ocf", "provider", "heartbeat", "type", "Dummy")
		if got, _ := d.certifier.inactiveEvidence("db", d.NodeState("2")); got != want {
			t.Errorf("after the monitor's exit code %d, the evidence is %q, want %q", exit, got, want)
		}
	}
}
