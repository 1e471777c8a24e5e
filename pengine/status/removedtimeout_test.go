// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestRemovedResourceGetsRecordedStopTimeout(t *testing.T) {
	for recorded, want := range map[string]string{"": "20000", "junk": "20000", "5000": "20000", "90000": "90000"} {
		root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="a"/></nodes><resources/></configuration>
<status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="db" class="ocf" provider="test" type="db"><lrm_rsc_op id="db_last_0" operation="start" interval="0"
call-id="1" rc-code="0" op-status="0" op-stop-timeout="` + recorded + `"/></lrm_resource>
</lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		c, err := Unpack(root, Settings{})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.OpMeta(c.FindResource("db", MatchHistory), nil, "stop", 0, nil)["timeout"]; got != want {
			t.Errorf("with %q in the history, the timeout is %s, want %s", recorded, got, want)
		}
	}
}
