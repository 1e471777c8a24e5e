// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

var stopOfFS = lrmd.Op{
	Resource: "fs", Agent: lrmd.Agent{Class: "ocf", Provider: "pacemaker", Type: "Dummy"}, Action: "stop",
	UserData: "1:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f",
}

func takeRequests(l *Node) []step.Execute {
	var list []step.Execute
	for _, a := range l.Take() {
		if x, ok := a.(step.Execute); ok {
			list = append(list, x)
		}
	}
	return list
}

// An interrupted stop must not count as failed, which would get the node fenced. The DC plans it again.
func TestLostStopIsWithdrawn(t *testing.T) {
	for _, report := range []string{"missed", "before the answer", "after the answer"} {
		l := nodeRunning(t, orderedConfig)
		started := lrmd.Result{Op: opOfFS("start", 2, 0), CallID: 1}
		l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: []lrmd.Result{started}})
		l.invokeOp(stopOfFS)
		request := takeRequests(l)[0]
		lost := lrmd.Result{Op: stopOfFS, CallID: 2, ExitCode: 1, Status: lrmd.StatusError, Lost: true}
		l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{started, lost}})
		if report == "before the answer" {
			l.LRMResult(lost)
		}
		l.Answered(request.Token, 2, nil)
		if report == "after the answer" {
			l.LRMResult(lost)
		}
		r := l.history.Resource("fs")
		if n := len(takeRequests(l)); n > 0 || r.Records["fs_last_failure_0"] != nil || document.Get(r.Last(), "operation") != "start" {
			t.Errorf("report %s: %d requests followed, and the history is %s", report, n, document.Compact(r.Element()))
		}
	}
}

func TestCancellationRestoresThePreviousOperationRecord(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs")
	l.invokeOp(stopOfFS)
	l.Answered(takeRequests(l)[0].Token, 2, nil)
	l.LRMResult(lrmd.Result{Op: stopOfFS, CallID: 2, Status: lrmd.StatusCancelled})
	if got := document.Get(l.history.Resource("fs").Last(), "operation"); got != "start" {
		t.Errorf("the last operation is %q, want the start", got)
	}
}
