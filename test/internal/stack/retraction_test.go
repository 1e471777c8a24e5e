// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"
)

// This test checks that a stalled ring does not cause the reset of a node that is shutting down. A node that shuts
// down in maintenance mode has to tell the cluster that its watchdog will be disarmed. Node2 cannot do so at
// first, because node2 has no DC, and because the loss of node5 has stalled the ring. Node2 must wait for the new
// ring, and its watchdog must not reset it.
func TestShutdownDuringRingStallCausesNoWatchdogReset(t *testing.T) {
	for _, token := range []string{"1s", "20s"} {
		trace, failure := variant{text: "cluster nodes=5 fencing=watchdog token=" + token + `
resource name=db prefer=node2
maintenance for=5m
power-off node=node5 for=2m after=10s
kill node=node2 daemon=crmd after=1s
shutdown node=node2 for=1m after=1s`}.play(t, 0)
		if failure != nil {
			t.Fatalf("token %s: %v", token, failure)
		}
		if strings.Contains(trace, "node2 goes down") {
			t.Errorf("token %s: node2 was reset", token)
		}
	}
}
