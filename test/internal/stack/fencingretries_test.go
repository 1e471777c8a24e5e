// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"
)

// This test checks that old fencing failures do not count toward stonith-max-attempts once their cause has ended.
// A stop fails on node3 while the fence device is broken, and the administrator cleans up the failure. Half an
// hour later, node3 loses power, and the device fails for a few seconds. In the control case, no stop fails.
func TestOldFencingFailuresDoNotEndLaterRetries(t *testing.T) {
	const failure = "fail-action resource=web action=stop how=error times=1\n"
	v := variant{text: `cluster nodes=3
resource name=web prefer=node3
break-device device=switch how=fails for=8m
` + failure + `set resource=web after=1s
cleanup resource=web after=7m
break-device device=switch how=fails for=5s after=30m
power-off node=node3 for=30m after=0s`}
	keepsGuarantees(t, v.without(failure), v, func(trace string) string {
		if _, later, _ := strings.Cut(trace, "STEP power-off"); strings.Contains(later, "giving up on fencing") {
			return "the DC gave up after the first failed attempt"
		}
		return ""
	})
}

// This test checks that priority-fencing-delay protects a node while its resource is being probed again. Two nodes
// split during a refresh of the resource, which keeps running on node1. In the control case, there is no refresh.
func TestPriorityDelayAppliesDuringRefresh(t *testing.T) {
	const begin = "cluster nodes=2 priority-fencing-delay=15s\nresource name=web priority=10 prefer=node1\n"
	removeDeviceDelay := func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			e.Parent().RemoveChild(e)
		}
	}
	keepsGuarantees(t,
		variant{text: begin + "partition node=node2 for=100s", edit: removeDeviceDelay},
		variant{text: begin + "refresh resource=web\npartition node=node2 for=100s on=probe", edit: removeDeviceDelay},
		func(trace string) string {
			if strings.Contains(trace, "the fence agent starts: reboot node1") {
				return "node2 began to fence node1 without the delay"
			}
			return ""
		})
}
