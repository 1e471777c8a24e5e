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

func TestRebuiltHistoryKeepsUnclearedFailures(t *testing.T) {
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

func TestFailuresAreRestoredAfterCleanRestartOfExecutor(t *testing.T) {
	type step struct {
		action string
		exit   lrmd.ExitCode
	}
	for name, c := range map[string]struct {
		steps []step
		want  []string
	}{
		"healthy":            {[]step{{"start", 0}, {"reload-agent", 0}}, nil},
		"failed stop":        {[]step{{"start", 0}, {"stop", 1}}, []string{"stop"}},
		"failed reload":      {[]step{{"start", 0}, {"promote", 0}, {"reload-agent", 1}}, []string{"promote", "reload-agent"}},
		"repeated reload":    {[]step{{"start", 0}, {"reload-agent", 1}, {"reload-agent", 0}}, nil},
		"recovered reload":   {[]step{{"start", 0}, {"reload-agent", 1}, {"stop", 0}, {"start", 0}}, nil},
		"failed departure":   {[]step{{"start", 0}, {"migrate_to", 1}}, []string{"migrate_to"}},
		"failed arrival":     {[]step{{"monitor", 7}, {"migrate_from", 1}}, []string{"migrate_from"}},
		"promoted, by probe": {[]step{{"monitor", 8}}, nil},
	} {
		n := NewNode("1", "node1")
		for i, s := range c.steps {
			n.Add(resultOfDB(s.action, 0, i+1, s.exit), OriginUpdate, nil)
		}
		var got []string
		for _, res := range n.UnrecoveredFailures(lrmd.Snapshot{Strays: []string{"db"}}) {
			got = append(got, res.Op.Action)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the restored results are %q, want %q", name, got, c.want)
		}
	}
}

func TestMigrationIsSupersededOnlyByALaterSuccess(t *testing.T) {
	migration, stop := resultOfDB("migrate_to", 0, 2, outcome.OK), resultOfDB("stop", 0, 3, outcome.OK)
	for _, c := range []struct {
		name    string
		results []lrmd.Result
		want    []string
	}{
		{"it is the last operation", []lrmd.Result{resultOfDB("start", 0, 1, outcome.OK), migration}, nil},
		{"a stop has failed", []lrmd.Result{migration, resultOfDB("stop", 0, 3, 1)}, nil},
		{"a stop has succeeded", []lrmd.Result{migration, stop}, []string{"db_migrate_to_0"}},
	} {
		n := NewNode("1", "node1")
		for _, res := range c.results {
			n.Add(res, OriginUpdate, nil)
		}
		if got := n.Resource("db").Superseded(); !slices.Equal(got, c.want) {
			t.Errorf("%s: the superseded records are %v, want %v", c.name, got, c.want)
		}
	}
}
