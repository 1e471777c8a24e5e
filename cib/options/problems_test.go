// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package options

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

func TestEveryInvalidSettingIsReported(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration>
		<crm_config>
			<cluster_property_set id="cib-bootstrap-options">
				<nvpair id="o1" name="stonith-enabled" value=" false "/>
				<nvpair id="o2" name="stonith-enbled" value="false"/>
				<nvpair id="o3" name="cluster-ipc-limit" value="2000"/>
				<nvpair id="o4" name="enable-acl" value="FALSE"/>
				<nvpair id="o5" name="last-lrm-refresh" value="1700000000"/>
				<nvpair id="o6" name="hana_prd_site_srHook" value="SOK"/>
			</cluster_property_set>
			<cluster_property_set id="night"><rule id="r" score="1"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>
				<nvpair id="n1" name="batch-limit" value="few"/></cluster_property_set>
		</crm_config>
		<resources>
			<group id="shop"><meta_attributes id="sm"><nvpair id="s1" name="target-rule" value="Started"/></meta_attributes>
				<primitive id="db" class="ocf" provider="pacemaker" type="Dummy">
					<meta_attributes id="dm"><nvpair id="d1" name="is-managed" value="flase"/><nvpair id="d2" name="my-own" value="x"/></meta_attributes>
					<operations><op id="m" name="monitor" interval="10 days" timeout="20s"><meta_attributes id="om"><nvpair id="m1" name="enabled" value="maybe"/></meta_attributes></op></operations>
				</primitive></group>
			<primitive id="ip" class="ocf" provider="../heartbeat" type="IPaddr2 "/>
			<primitive id="unit" class="systemd" type="getty@tty\x2d1"/>
			<primitive id="power" class="stonith" type="external/ipmi"><instance_attributes id="pi"><nvpair id="p1" name="pcmk_hostlist" value="n1"/><nvpair id="p2" name="port" value="1"/></instance_attributes></primitive>
		</resources>
		<rsc_defaults><meta_attributes id="rd"><nvpair id="rd1" name="resource-stickyness" value="1"/></meta_attributes></rsc_defaults>
		<op_defaults><meta_attributes id="od"><nvpair id="od1" name="timeout" value="long"/></meta_attributes></op_defaults>
		<alerts><alert id="mail" path="/bin/true"/></alerts>
	</configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range Problems(root, noon) {
		got = append(got, p.String())
	}
	want := []string{
		`stonith-enabled: " false " is not a boolean (true, false); using true`,
		`"stonith-enbled" is not an option: did you mean "stonith-enabled"?`,
		`cluster-ipc-limit=2000 has no effect: client queues have a fixed size`,
		`batch-limit: "few" is not a number`,
		`shop: "target-rule" is not an option: did you mean "target-role"?`,
		`db: is-managed: "flase" is not a boolean (true, false); using false`,
		`db monitor: interval: "10 days" is not a duration (such as 30s, 5min, PT2M); using 0, so that it runs once`,
		`db monitor: enabled: "maybe" is not a boolean (true, false); using true`,
		`ip: provider "../heartbeat" is not a valid agent name: use only letters, digits and ._-@:+`,
		`ip: type "IPaddr2 " is not a valid agent name: use only letters, digits and ._-@:+`,
		`power: "pcmk_hostlist" is not an option: did you mean "pcmk_host_list"?`,
		`rsc_defaults: "resource-stickyness" is not an option: did you mean "resource-stickiness"?`,
		`op_defaults: timeout: "long" is not a duration (such as 30s, 5min, PT2M); using 20s`,
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestNumberOfReportedProblemsIsLimited(t *testing.T) {
	var pairs []string
	for i := range maxProblems + 10 {
		pairs = append(pairs, "stonith-enbled", strings.Repeat("x", i))
	}
	if n := len(Problems(cibWithOptions(t, pairs...), noon)); n != maxProblems {
		t.Errorf("%d problems are listed", n)
	}
	if Problems(nil, noon) != nil {
		t.Error("a nil CIB has problems")
	}
}
