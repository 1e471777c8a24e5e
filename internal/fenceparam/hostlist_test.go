// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import "testing"

// This test checks that a device with a host list or host map is never used to fence an unlisted node, even if the
// list or map is malformed. An IPMI device accepts any target name. If it were used for an unlisted node, it would
// switch off the one machine that it controls and report that the unlisted node was fenced.
func TestDeviceWithMalformedHostListCannotFenceUnlistedNodes(t *testing.T) {
	ipmi := []string{"status", "off", "reboot"}
	for _, params := range []map[string]string{
		{"pcmk_host_list": "node1.cluster.invalid"},
		{"pcmk_host_list": `"node1"`},
		{"pcmk_host_list": "'node1'"},
		{"pcmk_host_map": "node1"},
		{"pcmk_host_map": "node1: 1"},
	} {
		o, _ := ParseOptions(params)
		if check := o.Check(ipmi); check != StaticList || o.InStatic("node2") {
			t.Errorf("%v: the host check is %q, so the device may be used for node2", params, check)
		}
	}
}

// This test checks that pcmk_host_list keeps node names that look like a power state or an error message. Such
// words are filtered out only from the output of an agent.
func TestConfiguredHostListIsNotFiltered(t *testing.T) {
	for _, name := range []string{"node1.cluster.invalid", "variable-1", "on"} {
		o, _ := ParseOptions(map[string]string{"pcmk_host_list": name + " node2"})
		if !o.InStatic(name) || !o.InStatic("node2") {
			t.Errorf("the list of %s and node2 is read as %q", name, o.HostList)
		}
	}
}
