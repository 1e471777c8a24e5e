// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"strings"
	"testing"
)

func TestPlugSharedBySeveralNodesCausesWarning(t *testing.T) {
	pair := func(name, value string) string {
		return `<nvpair id="` + name + `" name="` + name + `" value="` + value + `"/>`
	}
	for _, c := range []struct {
		name, params string
		warns        bool
	}{
		{"no host list", pair("plug", "node1"), true},
		{"older parameter name", pair("port", "1"), true},
		{"two listed nodes", pair("plug", "1") + pair("pcmk_host_list", "node1 node2"), true},
		{"one listed node", pair("plug", "1") + pair("pcmk_host_list", "node1"), false},
		{"no fixed plug", pair("plug", "dynamic"), false},
		{"another parameter names the target", pair("port", "22") + pair("pcmk_host_argument", "uuid"), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(Problems(device(t, c.params, ""), wall), "\n")
			if strings.Contains(got, "is the same for node1 and node2, so the device may fence the wrong machine") != c.warns {
				t.Errorf("the warnings are %q; want one about the plug: %v", got, c.warns)
			}
		})
	}
}
