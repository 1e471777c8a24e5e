// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that repeated requests to reboot node3 all succeed. Each request is made after node3 has
// rejoined the cluster, and consecutive requests come from different nodes.
func TestNodeCanBeRebootedAgainEachTimeItRejoins(t *testing.T) {
	reboot := func(from, mark string) string {
		return "|sh (QUORATE_ROOT=$PWD/" + from + " quorate stonith_admin --reboot node3 && touch " + mark + ") >>client.log 2>&1 &" +
			"|file " + mark + "|start 3|online"
	}
	runWalkCases(t, map[string]string{
		"three boots": tracedService + reboot("node1", "first") + reboot("node2", "second") + "|crash 1 crmd|wait 2500|online" +
			reboot("node1", "third"),
	})
}
