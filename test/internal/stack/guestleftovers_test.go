// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a node without quorum stops its container even if it loses the guest's connection during a stop
// inside the guest. Fencing is disabled, so the other nodes start the container too, and take over the connection. The
// isolated node must not wait for the result of the stop, which can no longer arrive. In the control case, the stop ends
// before the takeover.
func TestIsolatedNodeStopsContainerAfterLosingGuestDuringStop(t *testing.T) {
	const (
		guest = "cluster fencing=none\nresource name=box guest=inner prefer=node1\n"
		fault = "partition node=node1 for=600s"
	)
	for name, resources := range map[string]string{
		"no ticket": "resource name=db prefer=inner\nresource name=web after=db beside=1 stop=3s\n",
		"frozen": `resource name=db prefer=inner ticket=freeze
resource name=web after=db beside=1 stop=3s ticket=freeze
ticket
ticket revoke=1
`,
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: guest + resources + fault}
			keepsGuarantees(t, v.without(" stop=3s"), v, func(trace string) string {
				_, later, _ := strings.Cut(trace, "STEP partition")
				before, _, isStopped := strings.Cut(later, "node1 agent: stop of box begins")
				if !isStopped || strings.Contains(before, "timed out waiting for the result") {
					return "node1 kept its container until the stop inside the guest had timed out:\n" + stepsAndActions(later)
				}
				return ""
			})
		})
	}
}

// This test deletes a virtual machine during its live migration. The stop on the target needs the parameters of the
// migration, because the configuration no longer has any. In the control case, the machine is disabled instead.
func TestMachineDeletedDuringMigrationStopsOnTarget(t *testing.T) {
	for name, resources := range map[string]string{
		"plain machine": "resource name=box kind=vm prefer=node1 migrate_to=8s",
		"guest node":    "resource name=box kind=vm guest=inner prefer=node1 migrate_to=8s\nresource name=web prefer=inner",
	} {
		t.Run(name, func(t *testing.T) {
			v := variant{text: "cluster\n" + resources + "\nmove resource=box to=node2\ndelete resource=box on=migrate_to after=1s"}
			control := variant{text: strings.Replace(v.text, "delete", "disable", 1)}
			keepsGuarantees(t, control, v, func(trace string) string {
				if strings.Contains(trace, "the stop of box has the wrong parameters") {
					return "the stop on the target left the machine running"
				}
				return ""
			})
		})
	}
}

// This test lets a falsely fenced host return with its guest. With multiple-active=stop_unexpected, that container keeps
// running. The guest's resource must not start elsewhere before it has been probed in the guest.
func TestFalselyFencedGuestIsProbedIfItsContainerKeepsRunning(t *testing.T) {
	v := variant{text: `cluster
resource name=box guest=inner prefer=node2 multiple-active=stop_unexpected
resource name=ip
break-device how=lies
partition node=node2 for=3s
partition node=host:ip after=0s`}
	keepsGuarantees(t, v.without(" multiple-active=stop_unexpected"), v, nil)
}
