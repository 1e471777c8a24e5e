// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// invokeDuringRefresh starts a refresh of the resource "fs", and submits op before the executor has answered the
// refresh. The executor therefore erases the resource's history first, and then receives op.
func invokeDuringRefresh(t *testing.T, op lrmd.Op) *Node {
	t.Helper()
	l := nodeRunning(t, orderedConfig, "fs")
	l.Take()
	l.eraseHistory("fs", func(cib.Version, error) {})
	forget := l.Take()[0].(step.ForgetRsc)
	l.invokeOp(op)
	request := takeRequests(l)[0]
	l.Answered(forget.Token, 0, nil)
	l.Answered(request.Token, 2, nil)
	return l
}

func TestRefreshKeepsPendingRecordOfConcurrentOperation(t *testing.T) {
	l := invokeDuringRefresh(t, stopOfFS)
	if r := l.history.Resource("fs"); r == nil || !history.IsPending(r.Last()) {
		t.Error("the running stop has no pending record, so a new DC would not wait for it")
	}
}

// This test checks that the controller removes the pending record of a canceled operation, even if the controller
// was not receiving the executor's results when the operation was canceled.
func TestCanceledOperationDoesNotStayPending(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1"})
	l.Now.Wall = time.Unix(1600000000, 0)
	l.invokeOp(stopOfFS)
	l.Answered(takeRequests(l)[0].Token, 1, nil)
	// While the controller is not receiving the executor's results, a refresh cancels the queued stop.
	l.eraseHistory("fs", func(cib.Version, error) {})
	l.Answered(l.Take()[0].(step.ForgetRsc).Token, 0, nil)
	l.Take()
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1"})
	for _, a := range l.Take() {
		if forget, ok := a.(step.ForgetRsc); ok {
			l.Answered(forget.Token, 0, nil)
		}
	}
	if r := l.history.Resource("fs"); r != nil && history.IsPending(r.Last()) {
		t.Error("the stop stays pending until the DC records a timeout and fences the node")
	}
}

// This test checks that the controller handles a result that arrives before the executor has acknowledged the
// request. That can happen if the operation is fast and its result is part of the snapshot of a restarted
// executor. The controller must record the result, and must consider the operation finished.
func TestResultMayArriveBeforeAcknowledgement(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1"})
	l.invokeOp(stopOfFS)
	request := takeRequests(l)[0]
	l.GotMetadata(stopOfFS.Agent, "", lrmd.ErrNoAgent)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{{Op: request.Op, CallID: 2}}})
	l.Answered(request.Token, 2, nil)
	if key := document.Get(l.history.Resource("fs").Last(), "transition-key"); key != stopOfFS.UserData || len(l.accepted) > 0 {
		t.Errorf("the result has the key %q, and %d operations count as running", key, len(l.accepted))
	}
}
