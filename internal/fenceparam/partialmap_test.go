// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import "testing"

// This test checks the handling of a host map in which a stray space or semicolon splits a node's list of outlets.
// The map must be reported as invalid, and the device must not be used to fence that node. If the device switched
// off only the outlets before the stray separator, the node would keep running but count as fenced.
func TestStraySeparatorInHostMapPreventsFencing(t *testing.T) {
	for name, hostMap := range map[string]string{
		"control":       "node1:1,2;node2:3,4",
		"named outlets": "node1:AA1, AA2",
		"spaced comma":  "node1:AA1 , AA2",
		"chained strip": "node1:1.1, 1.2",
		"semicolon":     "node1:1;2;node2:3;4",
		"comma":         "node1:1, 2;node2:3,4",
		"space":         "node1:1 2;node2:3 4",
	} {
		t.Run(name, func(t *testing.T) {
			o, err := ParseOptions(map[string]string{"pcmk_host_map": hostMap})
			if name == "control" && o.Port("node1") != "1,2" || name != "control" && (err == nil || !o.Excludes("node1")) {
				t.Errorf("the device fences node1 with the outlets %q; the map's error is: %v", o.Port("node1"), err)
			}
		})
	}
}

// This test parses a host map in which node1 has an outlet but the next entry, node2, has none. The entry for node1
// must be kept, and the map must be reported as invalid.
func TestHostMapKeepsTheEntryBeforeAnIncompleteEntry(t *testing.T) {
	if m, ok := ParseHostMap("node1:1;node2"); ok || m["node1"] != "1" {
		t.Errorf("got %v and %t, want the outlet of node1 and false", m, ok)
	}
}

// This test parses the host map "node1:1 , node2:2", which has a stray comma between two entries. The entry for node1
// must be kept. The comma is followed by a complete entry rather than by an outlet, so none of node1's outlets is
// missing.
func TestHostMapKeepsTheEntryBeforeAStrayComma(t *testing.T) {
	for name, text := range map[string]string{"control": "node1:1 ; node2:2", "comma": "node1:1 , node2:2"} {
		t.Run(name, func(t *testing.T) {
			if m, _ := ParseHostMap(text); m["node1"] != "1" {
				t.Errorf("%q gives %v", text, m)
			}
		})
	}
}

// This test checks that a host map is reported as invalid if an entry ends in a comma. The map in the test is
// ambiguous: the word "1:2" after the comma could be another outlet of node1, or an entry for a node named "1".
func TestHostMapEntryWithTrailingCommaIsInvalid(t *testing.T) {
	if m, ok := ParseHostMap("node1:1:1, 1:2"); ok {
		t.Errorf("the map %v counts as valid", m)
	}
}
