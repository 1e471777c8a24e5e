// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package rgmanager

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/internal/services"
	"github.com/quorate/quorate/pengine/status"
)

// twoNodes returns the status of a cluster in which node a runs the service group-web, and node b is down.
func twoNodes(t *testing.T) view {
	t.Helper()
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config>
<cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
<group id="group-web"><primitive id="web" class="lsb" type="web"/></group>
<group id="group-mail"><primitive id="mail" class="lsb" type="mail"/></group></resources><constraints/></configuration>
<status><node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="web" class="lsb" type="web"><lrm_rsc_op id="web_last_0" operation="start" call-id="1" rc-code="0"
op-status="0" interval="0" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	state, err := status.Unpack(root, status.Settings{Now: time.Unix(1e9, 0).UTC()})
	if err != nil {
		t.Fatal(err)
	}
	return view{&services.Cluster{Cluster: state, Self: "a", Idle: true}}
}

func TestClustatListsMembersAndServices(t *testing.T) {
	for want, l := range map[string]clustatOptions{
		"Member Status: Quorate":                   {},
		"a 1 Online, Local, rgmanager b 2 Offline": {},
		"----- service:group-mail (none) stopped":  {service: "service:group-mail"},

		`"service:group-web" state="112" state_str="started" flags="0" flags_str="" owner="a"`: {xml: true},
	} {
		if got, err := twoNodes(t).list(l); err != nil || !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("%+v: %v, no %q in\n%s", l, err, want, got)
		}
	}
}
