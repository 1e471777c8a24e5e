// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a remote node is fenced only if its outage lasts longer than the timeout of the connection's
// monitor. The monitor itself runs only at the beginning.
func TestRemoteNodeIsFencedOnlyAfterItsTimeout(t *testing.T) {
	const outage = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=1h timeout=15s\n" +
		"location holder node4 100: node3\n" + tracedService + "location far svc 200: node4|drop ip daddr 127.0.0.14"
	runNestedCases(t, map[string]string{
		"shorter": outage + "|sleep 14|heal|sleep 10|never fencing|never stop svc",
		"longer":  outage + "|event fenced node4",
	})
}
