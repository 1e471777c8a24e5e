// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/lrmd"
)

// This test checks that a restored history has a record for every recurring monitor in the
// executor, including a monitor that has not run yet. Without a record, the scheduler could
// not cancel the monitor.
func TestRestoredHistoryIncludesPendingMonitors(t *testing.T) {
	const dc = ":11111111-2222-3333-4444-555555555555"
	agent := lrmd.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}
	start := lrmd.Result{Op: lrmd.Op{Resource: "db", Agent: agent, Action: "start", UserData: "1:1:0" + dc}, CallID: 1}
	monitor := lrmd.Op{Resource: "db", Agent: agent, Action: "monitor", Interval: time.Second, StartDelay: time.Minute, UserData: "2:1:0" + dc}
	for _, hasRun := range []bool{true, false} {
		snap := lrmd.Snapshot{Results: []lrmd.Result{start}, Recurring: []lrmd.Op{monitor}}
		if hasRun {
			snap.Results = append(snap.Results, lrmd.Result{Op: monitor, CallID: 2})
		}
		n := history.NewNode("1", "node1")
		n.Restore(snap, nil)
		switch record := n.Resource("db").Records["db_monitor_1000"]; {
		case record == nil:
			t.Errorf("has run: %t; the monitor has no record", hasRun)
		case history.IsPending(record) == hasRun:
			t.Errorf("has run: %t; the record is pending: %t", hasRun, hasRun)
		}
	}
}
