// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// This test checks how a reload is recorded if it fails with "not installed" or "invalid parameter". The reload
// must not be recorded as a probe. The scheduler takes a probe with either result to mean that the resource is
// stopped, but the resource is still running.
func TestRejectedReloadDoesNotMarkResourceAsStopped(t *testing.T) {
	for _, res := range []lrmd.Result{
		{ExitCode: outcome.NotInstalled, Status: lrmd.StatusNotInstalled},
		{ExitCode: outcome.InvalidParam, Status: lrmd.StatusInvalid},
	} {
		n := NewNode("1", "node1")
		n.Add(lrmd.Result{Op: lrmd.Op{Resource: "db", Action: "start"}, CallID: 1}, OriginUpdate, nil)
		res.Op, res.CallID = lrmd.Op{Resource: "db", Action: "reload-agent"}, 2
		n.Add(res, OriginUpdate, nil)
		if r := n.Resource("db"); !r.Active() || document.Get(r.Last(), "operation") == "monitor" {
			t.Errorf("after the status %v, the running resource counts as stopped", res.Status)
		}
	}
}

func resultOfDB(action string, interval time.Duration, call int, exit lrmd.ExitCode) lrmd.Result {
	key := graph.Key{ActionID: call, TransitionID: 1, UUID: "5deba8b6-2436-43a6-9997-b1b9006f030f"}
	return lrmd.Result{Op: lrmd.Op{Resource: "db", Action: action, Interval: interval, UserData: key.String()}, CallID: call, ExitCode: exit}
}

func TestFailuresOfTwoMonitorsAreBothKept(t *testing.T) {
	for recovers, want := range map[bool][]string{false: {"db_monitor_1000"}, true: nil} {
		n := NewNode("1", "node1")
		n.Add(resultOfDB("monitor", time.Second, 1, 0), OriginUpdate, nil)
		n.Add(resultOfDB("monitor", time.Second, 1, 1), OriginUpdate, nil)
		if recovers {
			n.Add(resultOfDB("monitor", time.Second, 1, 0), OriginUpdate, nil)
		}
		n.Add(resultOfDB("monitor", time.Minute, 2, 1), OriginUpdate, nil)
		if got := n.Resource("db").DisplacedFailures(); !slices.Equal(got, want) {
			t.Errorf("recovers=%t: the displaced failures are %q, want %q", recovers, got, want)
		}
	}
}

func TestRebuiltHistoryOmitsOnlyClearedFailures(t *testing.T) {
	results := []lrmd.Result{resultOfDB("start", 0, 1, 6), resultOfDB("stop", 0, 2, 0)}
	for name, c := range map[string]struct {
		recorded      int
		cleared, kept bool
	}{"in the CIB": {2, false, true}, "cleared": {2, true, false}, "never recorded": {0, false, true}} {
		before := NewNode("1", "node1")
		for _, res := range results[:c.recorded] {
			before.Add(res, OriginUpdate, nil)
		}
		if c.cleared {
			before.ForgetRecord("db", "db_last_failure_0")
		}
		n := NewNode("1", "node1")
		n.Restore(lrmd.Snapshot{Results: results}, before.LRM())
		if kept := n.Resource("db").Records["db_last_failure_0"] != nil; kept != c.kept {
			t.Errorf("%s: the failure is kept: %t", name, kept)
		}
	}
}
