// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"
)

// This test checks that priority-fencing-delay still protects a node while its high-priority
// resource is being probed again. The resource runs either on the node or in a guest on the
// node. The two-node cluster splits during a refresh of the resource, which keeps running. In
// the control case, there is no refresh.
func TestPriorityFencingDelayAppliesDuringRefresh(t *testing.T) {
	removeDeviceDelay := func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			e.Parent().RemoveChild(e)
		}
	}
	for name, resources := range map[string]string{
		"on the node": "resource name=web priority=10 prefer=node1\n",
		"in a guest":  "resource name=box guest=inner prefer=node1\nresource name=web priority=10 prefer=inner\n",
	} {
		t.Run(name, func(t *testing.T) {
			begin := "cluster nodes=2 priority-fencing-delay=15s\n" + resources
			keepsGuarantees(t,
				variant{text: begin + "partition node=node2 for=100s", edit: removeDeviceDelay},
				variant{text: begin + "refresh resource=web\npartition node=node2 for=100s on=probe", edit: removeDeviceDelay},
				func(trace string) string {
					if strings.Contains(trace, "the fence agent starts: reboot node1") {
						return "node2 began to fence node1 without the delay"
					}
					return ""
				})
		})
	}
}
