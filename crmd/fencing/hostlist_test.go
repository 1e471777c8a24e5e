// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestIneffectiveHostListCausesWarning(t *testing.T) {
	const ruleForNode2 = `<instance_attributes id="j" score="2">
		<rule id="r" score="0"><expression id="e" attribute="#uname" operation="eq" value="node1"/></rule>
		<nvpair id="other" name="pcmk_host_list" value="node2"/></instance_attributes>`
	const mapWithNode2 = `<instance_attributes id="j"><nvpair id="map" name="pcmk_host_map" value="node1:1;node2:2"/></instance_attributes>`
	for _, c := range []struct {
		check, otherSet, warning string
		fencesNode2              bool
	}{
		{check: "static-list"},
		{check: "status"},
		{check: "none", fencesNode2: true, warning: "f: pcmk_host_list is ignored with pcmk_host_check=none"},
		{check: "dynamic-list", fencesNode2: true, warning: "f: pcmk_host_list is ignored"},
		{check: "static-list", otherSet: ruleForNode2, warning: "f is never used for node2"},
		{check: "static-list", otherSet: mapWithNode2, fencesNode2: true, warning: "f is also used for node2"},
	} {
		root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources>
			<primitive id="f" class="stonith" type="fence_x">` + c.otherSet + `<instance_attributes id="i">
			<nvpair id="list" name="pcmk_host_list" value="node1"/>
			<nvpair id="check" name="pcmk_host_check" value="` + c.check + `"/></instance_attributes></primitive>
			</resources><constraints/></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		for node, want := range map[string]bool{"node1": true, "node2": c.fencesNode2} {
			if got := len(Levels(root, Registered(root, wall, ""), node)) > 0; got != want {
				t.Errorf("%s: the device is used for %s: %t, want %t", c.check, node, got, want)
			}
		}
		got := strings.Join(Problems(root, wall), "\n")
		if !strings.HasPrefix(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("%s: got the warnings %q, want %q", c.check, got, c.warning)
		}
	}
}

func TestFencingTopologyResolvesIDRefInNodeAttributes(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="1" uname="node1">
		<instance_attributes id="rack"><nvpair id="pair" name="rack" value="1"/></instance_attributes></node>
		<node id="2" uname="node2"><instance_attributes id-ref="rack"/></node></nodes><fencing-topology>
		<fencing-level id="both" index="1" target-attribute="rack" target-value="1" devices="a,b"/>
		</fencing-topology></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	if got := Levels(root, []Device{{ID: "a"}, {ID: "b"}}, "node2"); len(got) != 1 || len(got[0]) != 2 {
		t.Errorf("got the levels %v, want one with both devices", got)
	}
}
