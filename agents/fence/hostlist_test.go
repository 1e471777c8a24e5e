// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import "testing"

// A device with a host list or host map must never be used to fence an unlisted node, even if the list is malformed.
// An IPMI device accepts any target, so it would switch off its own machine and report that the target was fenced.
func TestDeviceWithMalformedHostListCannotFenceUnlistedNodes(t *testing.T) {
	ipmi := Info{Actions: []string{"status", "off", "reboot"}}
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

func TestConfiguredHostListIsNotFilteredLikeAgentOutput(t *testing.T) {
	for _, name := range []string{"node1.cluster.invalid", "variable-1", "on"} {
		o, _ := ParseOptions(map[string]string{"pcmk_host_list": name + " node2"})
		if !o.InStatic(name) || !o.InStatic("node2") {
			t.Errorf("the list of %s and node2 is read as %q", name, o.HostList)
		}
	}
}
