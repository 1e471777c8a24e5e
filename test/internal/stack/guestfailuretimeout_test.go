// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// A failure of a guest's connection counts against the guest's container, so it has to expire with the container's
// failure-timeout. In this test, such a failure drives the container from node1. Ten minutes later, node2 loses power,
// and the container has to return to node1. In the control, the failure-timeout is set in rsc_defaults.
func TestFailureOfGuestConnectionExpiresWithTimeoutOfContainer(t *testing.T) {
	const option = " failure-timeout=60s"
	for name, fault := range map[string]string{
		"the guest was silent":      " migration-threshold=1\npartition node=far for=35s",
		"the guest rebooted slowly": "\nshutdown node=far for=70s",
	} {
		v := variant{text: "cluster nodes=2\nresource name=web prefer=far\nresource name=box kind=vm guest=far prefer=node1" +
			option + fault + "\npower-off node=node2 after=10m for=20m"}
		control := v.without(option)
		control.meta = [][3]string{{"defaults", "failure-timeout", "60s"}}
		t.Run(name, func(t *testing.T) {
			keepsGuarantees(t, control, v, func(trace string) string {
				_, later, _ := strings.Cut(trace, "STEP power-off")
				outage, _, _ := strings.Cut(later, "node2 boots")
				if strings.Contains(outage, "far   goes down") && !strings.Contains(outage, "node1 agent: start of box begins") {
					return "box stayed down for as long as node2, although its failure on node1 was ten minutes old"
				}
				return ""
			})
		})
	}
}
