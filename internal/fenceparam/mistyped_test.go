// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fenceparam

import (
	"testing"
	"time"
)

// This test checks pcmk_delay_base with commas instead of semicolons between the per-node
// delays. The parser must either apply the delays or report a problem.
func TestDelaysSeparatedByCommasAreNotDroppedSilently(t *testing.T) {
	for title, value := range map[string]string{"control": "node1:0s;node2:10s", "fault": "node1:0s,node2:10s"} {
		t.Run(title, func(t *testing.T) {
			o, err := ParseOptions(map[string]string{"pcmk_delay_base": value})
			if base, _ := o.Delay("reboot", "node2"); err == nil && base != 10*time.Second {
				t.Errorf("node2 has the delay %v, and there is no warning", base)
			}
		})
	}
}

// This test checks that a device with a malformed host list cannot fence any node, even with pcmk_host_check=status. A
// status query is not a safe substitute for the host list. Some devices control a single machine, and report that
// machine's status no matter which node the query names.
func TestStatusCheckDoesNotOverrideMalformedHostList(t *testing.T) {
	for _, check := range []string{"", "status", "static-list"} {
		o, err := ParseOptions(map[string]string{"pcmk_host_list": "[node1]", "pcmk_host_check": check})
		if err == nil || !o.Excludes("node3") {
			t.Errorf("with pcmk_host_check=%q, the error is %v, and node3 is excluded: %t", check, err, o.Excludes("node3"))
		}
	}
}
