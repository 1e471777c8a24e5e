// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import "testing"

// A failed guest node is fenced by stopping its container. That stop must not wait for resources
// inside the guest, even if an ordering constraint says that they stop before the container.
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
