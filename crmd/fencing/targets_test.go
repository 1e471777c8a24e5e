// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// If a level did not match its node, each of the node's two power supplies would form a level of its own.
func TestLevelMatchesItsNodeWithEveryTargetSyntax(t *testing.T) {
	level := func(id, target, devices string) string {
		return `<fencing-level id="` + id + `" index="1" ` + target + ` devices="` + devices + `"/>`
	}
	for _, topology := range []string{
		level("l", `target-pattern="^node3$"`, "a,b"),
		level("l", `target-pattern="\&lt;node3\>"`, "a,b"),
		level("l", `target-pattern="^node[3-9]{,2}$"`, "a,b"),
		level("l", `target-attribute="rack" target-value="1"`, "a,b"),
		level("l", `target="NODE3"`, "a") + level("m", `target="node3"`, "b"),
	} {
		root, err := document.Parse([]byte(`<cib><configuration><nodes><node id="3" uname="node3">
			<instance_attributes id="set"><nvpair id="pair" name="rack" value="1"/></instance_attributes></node></nodes>
			<fencing-topology>` + topology + `</fencing-topology></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		got := Levels(root, []Device{{ID: "a"}, {ID: "b"}}, "node3")
		if !HasLevels(root, "node3") || len(got) != 1 || len(got[0]) != 2 {
			t.Errorf("%s: the levels are %+v, want one with both devices", topology, got)
		}
	}
}

func TestFencingLevelWithAnInvalidTargetPatternStillUsesAllItsDevices(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><fencing-topology>
<fencing-level id="l" index="1" target-pattern="(n)\1.*" devices="a,b"/></fencing-topology></configuration></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, level := range Levels(root, []Device{{ID: "a"}, {ID: "b"}, {ID: "c"}}, "nn1") {
		ids := ""
		for _, d := range level {
			ids += d.ID
		}
		got = append(got, ids)
	}
	if want := []string{"ab", "c"}; !slices.Equal(got, want) {
		t.Errorf("got the levels %q, want %q", got, want)
	}
}

const topologyConfig = `<cib><configuration><crm_config/><nodes>
<node id="5" uname="node5"><instance_attributes id="n5"><nvpair id="n51" name="rack" value="r7"/></instance_attributes></node>
<node id="6" uname="db6"><instance_attributes id="n6"><nvpair id="n61" name="rack" value="r7"/></instance_attributes></node></nodes><resources>
<primitive id="psu1" class="stonith" type="fence_pdu"/><primitive id="psu2" class="stonith" type="fence_pdu"/>
<primitive id="psu3" class="stonith" type="fence_pdu"><meta_attributes id="m3"><nvpair id="m31" name="target-role" value="Stopped"/></meta_attributes></primitive>
</resources><constraints/><fencing-topology>
<fencing-level id="l1" target-pattern="node.*" index="1" devices="psu1"/>
<fencing-level id="l2" target="node2" index="1" devices="psu1,psu3"/>
<fencing-level id="l3" target="node3" index="1" devices="psu1,psu2"/>
<fencing-level id="l4" target="node4" index="1" devices="psu1"/>
<fencing-level id="l5" target="node4" index="1" devices="psu2"/>
<fencing-level id="l6" target-attribute="rack" target-value="r7" index="2" devices="psu2"/>
<fencing-level id="l7" target="node7" index="10" devices="psu1,psu2"/>
</fencing-topology></configuration><status/></cib>`

func TestTopologyDeterminesTheLevels(t *testing.T) {
	root, err := document.Parse([]byte(topologyConfig))
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct{ name, target, want string }{
		{"a pattern matches", "node1", "[[psu1]]"},
		{"a level with a stopped device is unusable", "node2", "[]"},
		{"a name takes precedence over a pattern", "node3", "[[psu1 psu2]]"},
		{"elements with the same index form one level", "node4", "[[psu1 psu2]]"},
		{"old schemas allow an index above 9", "node7", "[[psu1 psu2]]"},
		{"the first matching pattern or attribute is used", "node5", "[[psu1]]"},
		{"an attribute matches", "db6", "[[psu2]]"},
	} {
		var got [][]string
		for _, level := range LevelsTo("off", root, Registered(root, wall, ""), tc.target) {
			got = append(got, IDs(level))
		}
		if fmt.Sprint(got) != tc.want {
			t.Errorf("%s: the levels of %s are %v, want %s", tc.name, tc.target, got, tc.want)
		}
	}
}
