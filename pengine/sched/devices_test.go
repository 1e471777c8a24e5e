// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

// fenceCIB has three nodes. Node 2 is offline. Node 3 is in standby, has failed to start a device
// and has a red health attribute.
const fenceCIB = `<cib><configuration>
<crm_config><cluster_property_set id="o">%s<nvpair id="o1" name="node-health-strategy" value="only-green"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"><instance_attributes id="a3"><nvpair id="a31" name="standby" value="on"/><nvpair id="a32" name="rack" value="b"/></instance_attributes></node></nodes>
<resources>
<primitive id="plain" class="stonith" type="fence_a"><instance_attributes id="p1"><nvpair id="p11" name="ip" value="192.0.2.1"/></instance_attributes>
<instance_attributes id="p2" score="10"><rule id="r0" score="0"><expression id="e0" attribute="rack" operation="eq" value="b"/></rule><nvpair id="p21" name="ip" value="192.0.2.2"/></instance_attributes></primitive>
<group id="grp"><primitive id="first" class="stonith" type="fence_b"/><primitive id="second" class="stonith" type="fence_b"/></group>
<clone id="cl"><primitive id="cloned" class="stonith" type="fence_c"/></clone>
<group id="idle"><meta_attributes id="m1"><nvpair id="m11" name="target-role" value="Stopped"/></meta_attributes><primitive id="stopped" class="stonith" type="fence_d"/></group>
<primitive id="web" class="ocf" provider="heartbeat" type="apache"/>
</resources>
<constraints>%s</constraints></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member"><transient_attributes id="1"><instance_attributes id="t1"><nvpair id="t11" name="pingd" value="100"/></instance_attributes></transient_attributes></node_state>
<node_state id="2" uname="node2" in_ccm="false" crmd="offline"/>
<node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member"><transient_attributes id="3"><instance_attributes id="t3"><nvpair id="t31" name="pingd" value="100"/><nvpair id="t32" name="#health-disk" value="red"/><nvpair id="t33" name="fail-count-plain#start_0" value="INFINITY"/></instance_attributes></transient_attributes></node_state></status></cib>`

func TestLocationScoresRestrictFenceDevices(t *testing.T) {
	const optIn = `<nvpair id="o2" name="symmetric-cluster" value="false"/>`
	for _, c := range []struct{ name, options, constraints, want string }{
		{"no constraint", "", "", "cloned: | first: | plain: | second:"},
		{"scores are added up", "", `<rsc_location id="l1" rsc="plain" node="node1" score="-5"/><rsc_location id="l2" rsc="plain" node="node2" score="-5"/>` +
			`<rsc_location id="l3" rsc="plain" node="node2" score="5"/>`, "cloned: | first: | plain: node1 | second:"},
		{
			"rule on a transient attribute", "", `<rsc_location id="l1" rsc-pattern="pl.*"><rule id="r1" score="-INFINITY"><expression id="e1" attribute="pingd" operation="not_defined"/></rule></rsc_location>`,
			"cloned: | first: | plain: node2 | second:",
		},
		{
			"group constraint applies to members", "", `<rsc_location id="l1" rsc="grp" node="node3" score="-INFINITY"/>`,
			"cloned: | first: node3 | plain: | second: node3",
		},
		{"a clone's constraint", "", `<rsc_location id="l1" rsc="cl" node="node3" score="-1"/>`, "cloned: node3 | first: | plain: | second:"},
		{
			"opt-in cluster", optIn, `<rsc_location id="l1" rsc="plain" node="node1" score="0"/><rsc_location id="l2" rsc="grp" node="node2" score="1"/>`,
			"cloned: node1 node2 node3 | first: node1 node3 | plain: node2 node3 | second: node1 node3",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			root, err := document.Parse(fmt.Appendf(nil, fenceCIB, c.options, c.constraints))
			if err != nil {
				t.Fatal(err)
			}
			list, err := sched.FenceDevices(root, testTime, "")
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, d := range list {
				got = append(got, strings.TrimSpace(d.ID+": "+strings.Join(slices.Sorted(maps.Keys(d.Banned)), " ")))
			}
			if diff := cmp.Diff(c.want, strings.Join(got, " | ")); diff != "" {
				t.Error("devices and their banned nodes (-want +got):\n" + diff)
			}
		})
	}
}

func TestFenceDeviceParametersCanDependOnNode(t *testing.T) {
	root, err := document.Parse(fmt.Appendf(nil, fenceCIB, "", ""))
	if err != nil {
		t.Fatal(err)
	}
	for on, want := range map[string]string{"": "192.0.2.1", "node1": "192.0.2.1", "node3": "192.0.2.2"} {
		list, err := sched.FenceDevices(root, testTime, on)
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(list, func(d sched.FenceDevice) bool { return d.ID == "plain" })
		if i < 0 || list[i].Params["ip"] != want || list[i].Agent != "fence_a" {
			t.Errorf("on %q: %+v, want ip %s", on, list, want)
		}
	}
}
