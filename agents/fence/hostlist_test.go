// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fence

import "testing"

// A device that is configured for certain nodes must never count as able to fence the others. An IPMI device answers
// the status action for any target, so it would switch off its own machine and report success.
func TestConfiguredHostsAlwaysRestrictADevice(t *testing.T) {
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

func TestConfiguredHostListKeepsNamesThatResembleAgentOutput(t *testing.T) {
	for _, name := range []string{"node1.cluster.invalid", "variable-1", "on"} {
		o, _ := ParseOptions(map[string]string{"pcmk_host_list": name + " node2"})
		if !o.InStatic(name) || !o.InStatic("node2") {
			t.Errorf("the list of %s and node2 is read as %q", name, o.HostList)
		}
	}
}
