// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import "testing"

// A separator inside a node's list of outlets makes the host map invalid. The device must not switch only the outlets
// before that separator, because the node would keep running and count as fenced.
func TestInvalidHostMapDoesNotSwitchOnlySomeOutlets(t *testing.T) {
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

// A node without an outlet must not keep the device from fencing the node before it.
func TestHostMapKeepsEntryBeforeNodeWithoutOutlet(t *testing.T) {
	if m, ok := ParseHostMap("node1:1;node2"); ok || m["node1"] != "1" {
		t.Errorf("got %v and %t, want the outlet of node1 and false", m, ok)
	}
}

// A comma between two complete entries names no outlet, so the first entry must stay.
func TestHostMapEntryBeforeLoneCommaIsKept(t *testing.T) {
	for name, text := range map[string]string{"control": "node1:1 ; node2:2", "comma": "node1:1 , node2:2"} {
		t.Run(name, func(t *testing.T) {
			if m, _ := ParseHostMap(text); m["node1"] != "1" {
				t.Errorf("%q gives %v", text, m)
			}
		})
	}
}

// The word "1:2" could be another outlet of node1, or an entry for a node named "1". The map must therefore be reported
// as invalid.
func TestHostMapEntryThatEndsInCommaIsInvalid(t *testing.T) {
	if m, ok := ParseHostMap("node1:1:1, 1:2"); ok {
		t.Errorf("the map %v counts as valid", m)
	}
}
