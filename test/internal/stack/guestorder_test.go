// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// This test checks that the fencing of a failed guest node does not wait for the resources inside the guest. The
// cluster fences a guest node by stopping the guest's container. The container must stop even if an ordering
// constraint says that a resource inside the guest has to stop first.
func TestGuestRecoveryDoesNotWaitForResourcesInGuest(t *testing.T) {
	for name, resources := range map[string]string{
		"primitive":  "resource name=ip after=box prefer=inner",
		"indirect":   "resource name=web after=box prefer=node1\nresource name=ip after=web prefer=inner",
		"group":      "resource name=disk group=g after=box prefer=inner\nresource name=app group=g",
		"clone":      "resource name=web kind=clone after=box",
		"notified":   "resource name=web kind=clone after=box notify=true",
		"promotable": "resource name=web kind=promotable after=box prefer=inner notify=true",
	} {
		for _, fault := range []string{"crash-service resource=box", "kill node=inner for=2m"} {
			for _, cluster := range []string{"cluster", "cluster fencing=none"} {
				text := cluster + "\nresource name=box guest=inner\n" + resources + "\n" + fault
				if _, failure := (variant{text: text}).play(t, 0); failure != nil {
					t.Errorf("%s, %s, %s: %v", name, cluster, fault, failure)
				}
			}
		}
	}
}
