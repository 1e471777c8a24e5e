// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// This test checks the stop of a resource that has lost its ticket. The stop must still wait for a blocked dependent on
// a reachable node. After a ticket loss, the resource does not wait for dependents on unreachable nodes. That exception
// must not extend to a clone instance whose stop has failed on a reachable node.
func TestStopAfterTicketLossWaitsForABlockedDependentOnALiveNode(t *testing.T) {
	for _, name := range []string{"control", "lost node", "pending node"} {
		t.Run(name, func(t *testing.T) {
			root := settledStack(t, `option no-quorum-policy=freeze
granted T true
primitive db
clone apps
  primitive app op.stop=0s,on-fail=block
location home db n1 10
ticket t db T loss-policy=stop
order o apps db first-action=stop then-action=stop symmetrical=false
`)
			switch name {
			case "lost node":
				loseNodeAndQuorum(root, "n2")
			case "pending node":
				document.Set(stateOfNode(root, "n2"), "join", "pending")
				document.Set(stateOfNode(root, "n2"), "expected", "down")
			}
			document.Set(document.ByID(root, "ticket_state", "T"), "granted", "false")
			if steps := runnableSteps(afterResults(t, root, "app_stop_0@n1=1").Result.Graph); slices.Contains(steps, "stop db on n1") {
				t.Errorf("db stops although app is still active on n1: %q", steps)
			}
		})
	}
}
