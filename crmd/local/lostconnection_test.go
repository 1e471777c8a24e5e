// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// If the scheduler sees an interrupted start without the failure of the connection, it restarts the connection. It does
// not fence the remote node, and it ignores on-fail=block. A remote node's records may overtake any batchable write of
// the holder, so a write that is not batchable must come between the failure and the interrupted start.
func TestInterruptedResultCannotOvertakeConnectionFailure(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	connect := stopOfFS
	connect.Resource, connect.Action, connect.Agent.Type = "far", "start", "remote"
	l.writeResult(lrmd.Result{Op: connect, CallID: 1, Status: lrmd.StatusDone}, nil, nil)
	r := l.ensureAttached("far")
	l.OfRemote(r.on, step.LRMSnapshot{})
	start := stopOfFS
	start.Action, start.UserData = "start", "2:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
	r.recordPending(start)
	r.execute(start)
	l.Answered(takeRequests(l)[0].Token, 1, nil)
	l.Take()

	l.OfRemote(r.on, step.RemoteLost{Err: errors.New("connection reset")})
	var writes []step.Write
	for _, a := range l.Take() {
		if w, ok := a.(step.Write); ok {
			writes = append(writes, w)
		}
	}
	indexOf := func(record string) int {
		return slices.IndexFunc(writes, func(w step.Write) bool { return bytes.Contains(w.Req.Data, []byte(record)) })
	}
	failure, interrupted := indexOf("far_last_failure_0"), indexOf("fs_last_failure_0")
	if failure < 0 || interrupted <= failure {
		t.Fatalf("the connection's failure is write %d, and the interrupted start is write %d", failure, interrupted)
	}
	if !slices.ContainsFunc(writes[failure:interrupted+1], func(w step.Write) bool { return w.History == "" }) {
		t.Error("the interrupted start can overtake the connection's failure")
	}
}
