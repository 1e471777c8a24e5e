// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// warningsForLevels returns the warnings for a cluster whose nodes all have the given fencing levels. The levels
// can use three devices: "disk" is a storage fencing device, "power" is a power switch,
// and "slow" has a delay.
func warningsForLevels(t *testing.T, nodes int, levels ...string) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(`<cib><configuration><crm_config/><nodes>`)
	for i := 1; i <= nodes; i++ {
		fmt.Fprintf(&b, `<node id="%d" uname="node%[1]d"/>`, i)
	}
	b.WriteString(`</nodes><resources>
		<primitive id="power" class="stonith" type="fence_x"/>
		<primitive id="disk" class="stonith" type="fence_x">
			<meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/></meta_attributes></primitive>
		<primitive id="slow" class="stonith" type="fence_x">
			<instance_attributes id="i"><nvpair id="d" name="pcmk_delay_base" value="30s"/></instance_attributes></primitive>
		</resources><constraints/><fencing-topology>`)
	for i, devices := range levels {
		fmt.Fprintf(&b, `<fencing-level id="l%d" index="%[1]d" target-pattern="node" devices="%s"/>`, i+1, devices)
	}
	b.WriteString(`</fencing-topology></configuration><status/></cib>`)
	root, err := document.Parse([]byte(b.String()))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(Problems(root, wall), "\n")
}

func TestDangerousOrderOfFenceDevicesCausesWarning(t *testing.T) {
	for _, c := range []struct {
		name   string
		nodes  int
		levels []string
		want   string // the beginning of the only warning, or "" for none
	}{
		{"delay on the second device", 3, []string{"power,slow"}, ""},
		{"power after storage with two nodes", 2, []string{"disk", "power"}, "power is tried after disk"},
		{"power after storage with three nodes", 3, []string{"disk", "power"}, ""},
		{"storage after power", 2, []string{"power", "disk"}, ""},
		{"storage and power in one level", 2, []string{"disk,power"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := warningsForLevels(t, c.nodes, c.levels...)
			if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") || strings.Contains(got, "\n") {
				t.Errorf("the warnings are %q, want %q", got, c.want)
			}
		})
	}
}

func TestIgnoredFencingLevelCausesWarning(t *testing.T) {
	level := func(target, devices string) string {
		return fmt.Sprintf(`<fencing-level id="l-%s" index="1" %s devices="%[1]s"/>`, devices, target)
	}
	general := level(`target-pattern=".*"`, "a")
	for topology, want := range map[string]struct {
		warning string
		levels  int
	}{
		"":                                     {"", 2},
		general + level(`target="node1"`, "b"): {"", 1},
		level(`target="node1"`, "ping"):        {"the fencing level that uses only ping is ignored", 0},
	} {
		root, err := document.Parse(fmt.Appendf(nil, `<cib><configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes>
			<resources><primitive id="a" class="stonith" type="fence_x"/><primitive id="b" class="stonith" type="fence_x"/>
			<primitive id="ping" class="stonith" type="fence_heuristics_ping"/></resources><constraints/>
			<fencing-topology>%s</fencing-topology></configuration><status/></cib>`, topology))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Problems(root, wall), "\n"); !strings.Contains(got, want.warning) || (got == "") != (want.warning == "") {
			t.Errorf("%s: the warnings are %q, want %q", topology, got, want.warning)
		}
		devices := []Device{{ID: "a"}, {ID: "b"}, {ID: "ping", Agent: "fence_heuristics_ping"}}
		if got := Levels(root, devices, "node1"); len(got) != want.levels {
			t.Errorf("%s: node1 has %d levels, want %d", topology, len(got), want.levels)
		}
	}
}
