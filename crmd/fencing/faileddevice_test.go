// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

func TestFailureOfADeviceOutdatesItsCheck(t *testing.T) {
	const text = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1"><configuration>
<crm_config/><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources><primitive id="ipmi" class="stonith" type="fence_ipmilan"/></resources><constraints/></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="s"><nvpair id="p" name="#fence-proof-ipmi" value='%s'/></instance_attributes></transient_attributes>
<lrm id="2"><lrm_resources><lrm_resource id="ipmi" class="stonith" type="fence_ipmilan">
<lrm_rsc_op id="ipmi_last_failure_0" operation="start" operation_key="ipmi_start_0" interval="0" call-id="2" rc-code="1" op-status="0"
transition-key="1:1:0:x" transition-magic="0:1;1:1:0:x" last-rc-change="200" exit-reason="login denied"/>
<lrm_rsc_op id="ipmi_last_0" operation="%s" interval="0" call-id="3" rc-code="0" op-status="0"
transition-key="1:2:0:x" transition-magic="0:0;1:2:0:x" last-rc-change="201"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	const failed = "a cannot be fenced: the start of ipmi failed on b: login denied"
	for _, tc := range []struct{ proofs, lastAction, want string }{
		{`{"a":{"at":100}}`, "stop", failed},
		{`{}`, "stop", failed},
		{`{"a":{"at":300}}`, "stop", "last proven"},
		{`{"a":{"at":100}}`, "start", "last proven"},
	} {
		root, err := document.Parse(fmt.Appendf(nil, text, tc.proofs, tc.lastAction))
		if err != nil {
			t.Fatal(err)
		}
		c, err := status.Unpack(root, status.Settings{Now: time.Unix(400, 0)})
		if err != nil {
			t.Fatal(err)
		}
		if got := Ready(c)[0].Text(c.Now); !strings.HasPrefix(got, tc.want) {
			t.Errorf("proofs %s, then %s: got %q, want %q", tc.proofs, tc.lastAction, got, tc.want)
		}
	}
}
