// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a promoted instance keeps its role after a failed probe, even if the instance was started
// under release 70c3bf3. The executor does not know the role of such an instance, so only the CIB shows the role.
// In the "restart" case, the history is erased and the executor restarts before the probe runs.
func TestInstanceFromAnOlderReleaseStaysPromotedAfterAFailedProbe(t *testing.T) {
	for title, restarts := range map[string]bool{"control": false, "restart": true} {
		t.Run(title, func(t *testing.T) {
			state := document.New("node_state", "id", "1")
			document.Add(state, "lrm_rsc_op", "id", "db_last_0", "operation", "promote", "rc-code", "0")
			snap := lrmd.Snapshot{Instances: []lrmd.Instance{{Resource: "db"}}}
			n := NewNode("1", "node1")
			n.Restore(snap, state)
			if restarts {
				n.Restore(snap, nil)
			}
			op := lrmd.Op{Resource: "db", Action: "monitor", Agent: lrmd.Agent{Class: "ocf", Provider: "test", Type: "db"}}
			n.Add(lrmd.Result{Op: op, CallID: 1, ExitCode: outcome.GenericError}, OriginUpdate, nil)
			if !MayBePromoted(n.Resource("db").Last()) {
				t.Error("the instance no longer counts as promoted")
			}
		})
	}
}
