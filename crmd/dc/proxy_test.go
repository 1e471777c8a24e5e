// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package dc

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/crmd/wire"
)

func TestDCKeepsShutdownLocksWhenWritingHistory(t *testing.T) {
	d := controllerWith(t, `<node_state id="2" uname="node2"><lrm id="2"><lrm_resources>`+
		`<lrm_resource id="db" class="ocf" type="Dummy" shutdown-lock="1700000000"/>`+
		`<lrm_resource id="web" class="ocf" type="Dummy" shutdown-lock="1600000000"/>`+
		`</lrm_resources></lrm></node_state>`)
	n := d.Peers.Get(2)
	n.Name = "node2"
	d.joins.writeReportedHistory(n, &wire.JoinConfirm{LRM: []byte(`<lrm id="2"><lrm_resources><lrm_resource id="web">` +
		`<lrm_rsc_op id="web_last_0" operation="start" rc-code="0"/></lrm_resource></lrm_resources></lrm>`)})
	got := writesOf(d.Take())
	if !strings.Contains(got, `shutdown-lock="1700000000"`) {
		t.Errorf("the lock of db, which the report does not mention, is lost:\n%s", got)
	}
	if strings.Contains(got, `shutdown-lock="1600000000"`) || !strings.Contains(got, "web_last_0") {
		t.Errorf("the report does not replace the entry of web:\n%s", got)
	}
}
