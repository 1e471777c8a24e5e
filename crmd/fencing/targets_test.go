// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strconv"
	"strings"
	"testing"
	"time"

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

// A parameter in a set with a rule has a value only for the node that runs the device, so the level itself looks unchanged.
func TestLevelStartsOverIfParameterChangesOnlyForTheRunner(t *testing.T) {
	var got []string
	plug := "4"
	levels, runners := [][]Device{{{ID: "a"}, {ID: "b"}}}, []Runner{{Name: "n1"}}
	c := new(Log).Coordinator(func() string { return strconv.Itoa(len(got)) })
	c.LevelsOf = func(string) ([][]Device, bool) { return levels, true }
	c.DevicesOn = func(string) []Device { return []Device{{ID: "a", Params: map[string]string{"plug": plug}}, {ID: "b"}} }
	out := c.Start(0, time.Time{}, Request{ID: "op", Target: "n2", Action: "off", Timeout: time.Minute}, levels, runners)
	for len(out.Runs) > 0 && len(got) < 10 {
		r := out.Runs[0]
		if r.Device.ID == "b" {
			plug = "3"
		}
		got = append(got, r.Device.ID)
		out = c.Answered(0, time.Time{}, Answer{ID: r.ID, OK: true}, runners)
	}
	if text := strings.Join(got, " "); text != "a b a b" {
		t.Errorf("the devices ran in the order %q, want both of them twice", text)
	}
}
