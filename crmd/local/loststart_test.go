// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// interruptStart starts the resource "app", and then simulates an executor that reports the start as lost. It
// returns the lost result, and the requests that the node sends to the executor in response.
func interruptStart(l *Node, call int) (lrmd.Result, []step.Execute) {
	start := opOfFS("start", call, 0)
	start.Resource, start.Timeout = "app", time.Hour
	start.Params = map[string]string{"port": "80", "CRM_meta_timeout": "3600000"}
	l.Quorum.Quorate = true
	l.invokeOp(start)
	l.GotMetadata(start.Agent, "", nil)
	l.Answered(takeRequests(l)[0].Token, call, nil)
	lost := lrmd.Result{Op: start, CallID: call, ExitCode: 1, Status: lrmd.StatusError, Lost: true}
	l.LRMResult(lost)
	requests := takeRequests(l)
	l.GotMetadata(start.Agent, "", nil)
	return lost, requests
}

func failedActionOfApp(l *Node) string {
	return document.Get(l.history.Resource("app").Records["app_last_failure_0"], "operation")
}

func TestRetryLimitForInterruptedStart(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	for i := range maxRepeats {
		_, next := interruptStart(l, 2*i+1)
		if len(next) != 1 || failedActionOfApp(l) != "" {
			t.Fatalf("requests %v, failed action %q; want one request and no failure", next, failedActionOfApp(l))
		}
		op := next[0].Op
		if op.Action != "stop" || op.Timeout != 9*time.Second || op.Params["port"] != "80" {
			t.Fatalf("got %+v, want a stop with its own timeout and the start's parameters", op)
		}
		l.LRMResult(lrmd.Result{Op: op, CallID: 2*i + 2})
	}
	if _, next := interruptStart(l, 100); len(next) > 0 || failedActionOfApp(l) != "start" {
		t.Errorf("requests %v, failed action %q; want only a failed start", next, failedActionOfApp(l))
	}
}

func TestStartOfUnmanagedResourceIsNotRolledBack(t *testing.T) {
	for name, edit := range map[string]*strings.Replacer{
		"maintenance": strings.NewReplacer(`"stonith-enabled" value="false"`, `"maintenance-mode" value="true"`),
		"unmanaged": strings.NewReplacer("<operations>",
			`<meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes><operations>`),
	} {
		l := nodeRunning(t, edit.Replace(orderedConfig))
		if _, next := interruptStart(l, 1); len(next) > 0 || failedActionOfApp(l) != "start" {
			t.Errorf("%s: requests %v, failed action %q; want only a failed start", name, next, failedActionOfApp(l))
		}
	}
}

func TestFailedRollbackCountsAsFailedStop(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	_, next := interruptStart(l, 1)
	l.LRMResult(lrmd.Result{Op: next[0].Op, CallID: 2, ExitCode: 1})
	if got := failedActionOfApp(l); got != "stop" {
		t.Errorf("the failed action is %q, want the stop", got)
	}
}

func TestRollbackIsRetriedIfExecutorIsBusy(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	_, next := interruptStart(l, 1)
	l.Answered(next[0].Token, 0, lrmd.ErrBusy)
	l.withdrawRefused()
	if again := takeRequests(l); len(again) != 1 || again[0].Op.Action != "stop" {
		t.Errorf("got requests %v, want the stop", again)
	}
}

func TestRestartedControllerTracksUnfinishedRollback(t *testing.T) {
	lost, next := interruptStart(nodeRunning(t, orderedConfig), 1)
	l := nodeRunning(t, orderedConfig)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{lost}, InFlight: []lrmd.Op{next[0].Op}})
	if r := l.history.Resource("app"); failedActionOfApp(l) != "" || !history.IsPending(r.Last()) {
		t.Errorf("want only a pending stop: %s", document.Compact(r.Element()))
	}
}

// This test checks that only the later of two interrupted stops is repeated. The node submits the first stop to
// roll back an interrupted start. The DC then orders a second stop. The executor dies and loses both stops. The
// node must repeat the second stop and not the first. If the two stops have different parameters, the node must
// also record the first stop as failed.
func TestOnlyTheLatestInterruptedStopIsRepeated(t *testing.T) {
	for port, want := range map[string]string{"80": "", "81": "stop"} {
		for _, order := range [][2]int{{0, 1}, {1, 0}} {
			l := nodeRunning(t, orderedConfig)
			l.Cfg.NewID = func() string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", l.NextToken()) }
			_, stops := interruptStart(l, 1)
			l.Answered(stops[0].Token, 2, nil)
			later := stops[0].Op
			later.UserData, later.Params = opOfFS("stop", 3, 0).UserData, map[string]string{"port": port}
			l.prepare(later)
			l.lastRequested["app"] = later.UserData
			l.execute(later)
			stops = append(stops, takeRequests(l)...)
			l.Answered(stops[1].Token, 3, nil)
			for _, i := range order {
				l.LRMResult(lrmd.Result{Op: stops[i].Op, CallID: 2 + i, ExitCode: 1, Status: lrmd.StatusError, Lost: true})
			}
			l.GotMetadata(later.Agent, "", nil)
			if again := takeRequests(l); len(again) != 1 || failedActionOfApp(l) != want {
				t.Errorf("port %s, order %v: %d requests, failed action %q", port, order, len(again), failedActionOfApp(l))
			}
		}
	}
}
