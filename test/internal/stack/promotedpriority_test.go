// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"
)

// This test checks that priority-fencing-delay still protects the promoted instance of a clone while that instance is
// being probed again. Both nodes run an instance, so only the promoted role gives node1 the higher priority. The
// cluster splits during the probe, which takes three seconds. In the control case, it splits after the probe.
func TestPriorityFencingDelayProtectsPromotedInstanceDuringProbe(t *testing.T) {
	removeDeviceDelay := func(root *etree.Element) {
		for _, e := range root.FindElements("//nvpair[@name='pcmk_delay_base']") {
			e.Parent().RemoveChild(e)
		}
	}
	const begin = `cluster nodes=2 priority-fencing-delay=15s fence-time=2s
resource name=db kind=promotable priority=10 monitor=3s
move resource=db to=node1
`
	const split = "partition node=node2 for=100s"
	for name, steps := range map[string]string{
		"refresh": "refresh resource=db\n",
		"cleanup": "crash-service resource=db sick=1\nwrite after=40s\ncleanup\n",
	} {
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t,
				variant{text: begin + steps + split + " after=20s", edit: removeDeviceDelay},
				variant{text: begin + steps + split + " on=probe after=1s", edit: removeDeviceDelay},
				func(trace string) string {
					if strings.Contains(trace, "the fence agent starts: reboot node1") {
						return "node2 began to fence node1 without the delay"
					}
					return ""
				})
		})
	}
}
