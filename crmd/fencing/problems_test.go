// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/document"
)

func device(t *testing.T, params, topology string) *etree.Element {
	t.Helper()
	root, err := document.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="pdu" class="stonith" type="fence_pdu"><instance_attributes id="i">%s</instance_attributes></primitive>
<primitive id="rem1" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/>%s</configuration><status/></cib>`, params, topology))
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestConfigurationMistakesCauseWarnings(t *testing.T) {
	for _, c := range []struct{ name, params, topology, want string }{
		{name: "all is well", params: `<nvpair id="a" name="pcmk_host_map" value="node1=1;NODE2:2 rem1:3"/>`},
		{
			name: "quotation marks", params: `<nvpair id="a" name="pcmk_host_map" value="&quot;node1:1;node2:2&quot;"/>`,
			want: "pdu: pcmk_host_map has quotation marks, which are treated as part of the node names; remove the quotation marks",
		},
		{
			name: "full host name", params: `<nvpair id="a" name="pcmk_host_list" value="node1.example.com,node2"/>`,
			want: "pdu: pcmk_host_list names node1.example.com, which is not a node: the nodes are node1, node2, rem1",
		},
		{
			name: "values", params: `<nvpair id="a" name="pcmk_delay_max" value="soon"/><nvpair id="b" name="pcmk_host_map" value="node1"/>`,
			want: `pdu: parameter pcmk_host_map has the invalid value "node1"` + "\n" + `pdu: parameter pcmk_delay_max has the invalid value "soon"`,
		},
		{
			name: "topology", topology: `<fencing-topology><fencing-level id="l1" index="1" target="node3" devices="pdu, ipmi"/></fencing-topology>`,
			want: "fencing level l1 names node3, which is not a node: the nodes are node1, node2, rem1\n" +
				"fencing level l1 is never used, because fence device ipmi does not exist or is stopped",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, strings.Join(Problems(device(t, c.params, c.topology), wall), "\n")); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestUnsafeDeviceIsNotUsed(t *testing.T) {
	root := device(t, `<nvpair id="a" name="plug" value="1"/><nvpair id="b" name="pcmk_host_list" value="node1 node2"/>`, "")
	const why = "pdu cannot be used, because it has the same plug for node1 and node2"
	devices := Registered(root, wall, "")
	if levels, hint := Levels(root, devices, "node1"), Hint(root, devices, "reboot", "node1"); len(levels) > 0 || !strings.Contains(hint, why) {
		t.Errorf("got the levels %v and the hint %q", levels, hint)
	}
	if got := UnusedDevices(root, wall); len(got) != 1 || !strings.Contains(got[0], why) {
		t.Errorf("got the warnings %q", got)
	}
	options := document.Add(document.Section(root, "crm_config"), "cluster_property_set", "id", "options")
	document.Add(options, "nvpair", "id", "waiver", "name", "waived-rules", "value", "fence-plug:pdu")
	if levels := Levels(root, Registered(root, wall, ""), "node1"); len(levels) != 1 {
		t.Errorf("with a waiver, got the levels %v", levels)
	}
}

func TestFenceSBDRebootsButDoesNotSwitchOff(t *testing.T) {
	root := device(t, "", "")
	document.Set(document.ByID(root, "primitive", "pdu"), "type", "fence_sbd")
	for action, want := range map[string]int{"reboot": 1, "off": 0} {
		if got := LevelsTo(action, root, Registered(root, wall, ""), "node1"); len(got) != want {
			t.Errorf("%s: got the levels %v", action, got)
		}
	}
}

func hint(root *etree.Element, name string) string {
	return Hint(root, Registered(root, wall, ""), "reboot", name)
}

func TestHintForAnUnknownFencingTargetListsTheNodes(t *testing.T) {
	root := device(t, "", "")
	if got, want := hint(root, "node1.example.com"), "there is no node named node1.example.com: the nodes are node1, node2, rem1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := hint(root, "Node1"); got != "" {
		t.Errorf("got %q for a node", got)
	}
}

func TestHintNamesTheMissingFenceDevices(t *testing.T) {
	const level = `<fencing-level id="l%d" index="%d" target="node1" devices="%s"/>`
	broken := fmt.Sprintf(level, 1, 1, "pdu,pdu2") + fmt.Sprintf(level, 2, 2, "ipmi")
	for topology, want := range map[string]string{
		broken:                                   "no level of fencing-topology is usable, because these devices are missing or stopped: pdu2, ipmi",
		broken + fmt.Sprintf(level, 3, 3, "pdu"): "",
	} {
		if got := hint(device(t, "", "<fencing-topology>"+topology+"</fencing-topology>"), "node1"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// This test checks that the cluster accepts the common formats of pcmk_host_map and pcmk_host_list. The cluster
// parses both parameters with package fenceparam, so it must accept every format that package fenceparam accepts.
func TestCommonHostMapFormatsAreAccepted(t *testing.T) {
	for _, params := range []string{
		`<nvpair id="a" name="pcmk_host_map" value="node1=1;node2=2"/>`,
		`<nvpair id="a" name="pcmk_host_map" value="node1:1 node2:2,3"/>`,
		`<nvpair id="a" name="pcmk_host_list" value="node1\nnode2"/>`,
		`<nvpair id="a" name="pcmk_host_list" value="node1&#10;node2"/>`,
		`<nvpair id="a" name="pcmk_host_list" value="node1; node2"/>`,
	} {
		root := device(t, params, "")
		if levels := Levels(root, Registered(root, wall, ""), "node2"); len(levels) != 1 {
			t.Errorf("%s: no device can fence node2", params)
		}
		if levels := Levels(root, Registered(root, wall, ""), "node3"); len(levels) != 0 {
			t.Errorf("%s: it can fence node3", params)
		}
	}
}
