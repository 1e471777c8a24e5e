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

// This test checks that an operation is repeated exactly once, even if the executor reports twice that the
// operation was lost. The executor dies before it answers a stop request, and the snapshot of the new executor
// lists the stop as lost. The controller then resends the request, which makes the new executor report the loss a
// second time. The test covers three cases: the second report arrives before the answer to the request, after the
// answer, or not at all.
func TestLostOperationIsRepeatedOnlyOnce(t *testing.T) {
	for _, report := range []string{"missed", "before the answer", "after the answer"} {
		l := nodeRunning(t, orderedConfig)
		l.LRMSnapshot(lrmd.Snapshot{Boot: "1"})
		l.invokeOp(stopOfFS)
		request := takeRequests(l)[0]
		lost := lrmd.Result{Op: stopOfFS, CallID: 1, ExitCode: 1, Status: lrmd.StatusError, Lost: true}
		l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{lost}})
		if report == "before the answer" {
			l.LRMResult(lost)
		}
		l.Answered(request.Token, 1, nil)
		if report == "after the answer" {
			l.LRMResult(lost)
		}
		if n := len(takeRequests(l)); n != 1 {
			t.Errorf("report %s: the stop was repeated %d times", report, n)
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
