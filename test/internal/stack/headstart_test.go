// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
)

// withDeviceDelay replaces the delay that a cluster of two nodes has in the scenario language.
func withDeviceDelay(value string) func(*etree.Element) {
	return func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			document.Set(e, "value", value)
		}
	}
}

func TestOnlyOneOfTwoNodesFencesAfterASplit(t *testing.T) {
	const (
		web      = "resource name=web prefer=node2"
		promoted = "resource name=db kind=promotable"
	)
	for name, c := range map[string]struct{ cluster, resources, delay, loser string }{
		"lower ID":                     {"", web, "0", "node2"},
		"promoted":                     {"", promoted, "0", "node1"},
		"priority":                     {"", web + " priority=1", "0", "node1"},
		"priority before promotion":    {"", promoted + "\nresource name=web prefer=node1 priority=5", "0", "node2"},
		"equal delays":                 {"", promoted, "3s", "node1"},
		"priority delay without ranks": {"priority-fencing-delay=15s", web, "0", "node2"},
		"configured delay":             {"", promoted, "node1:10s", "node2"},
		"quorum is ignored":            {"no-quorum-policy=ignore", web, "0", "node2"},
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{
				text: "cluster nodes=2 fence-time=7s boot-time=100s " + c.cluster + "\n" + c.resources + "\nwrite\npartition node=node2 for=100s",
				edit: func(root *etree.Element) {
					withDeviceDelay(c.delay)(root)
					if clone := root.FindElement("//clone"); clone != nil {
						document.Add(document.Section(root, "constraints"), "rsc_location",
							"id", "primary", "rsc", document.ID(clone), "role", "Promoted", "node", "node2", "score", "INFINITY")
					}
				},
			}
			trace, failure := v.play(t, 0)
			if failure != nil {
				t.Fatal(failure)
			}
			const starts = "the fence agent starts: reboot "
			if all := strings.Count(trace, starts); all == 0 || all != strings.Count(trace, starts+c.loser) {
				t.Errorf("want fencings of %s only:\n%s", c.loser, trace)
			}
		})
	}
}

func TestEvidenceEndsTheHeadStartOfADeadNode(t *testing.T) {
	for cluster, want := range map[string][2]float64{"evidence=true": {1, 2.5}, "": {13, 20}} {
		v := variant{
			text: "cluster nodes=2 token=3s boot-time=100s " + cluster + "\nresource name=web prefer=node1\nwrite\npower-off node=node1 for=5m",
			edit: withDeviceDelay("0"),
		}
		trace, failure := v.play(t, 0)
		if failure != nil {
			t.Fatal(failure)
		}
		if took := secondsBetween(trace, "goes down", "starts: reboot node1"); took < want[0] || took > want[1] {
			t.Errorf("%q: the fencing began after %.1f s, want %v s", cluster, took, want)
		}
	}
}
