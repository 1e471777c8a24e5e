// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

func monitorOfFS() lrmd.Op {
	op := stopOfFS
	op.Action, op.Interval, op.StartDelay = "monitor", 10*time.Second, time.Minute
	op.UserData = "2:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
	return op
}

// This test checks that a stop cancels a monitor that was submitted while the executor was restarting. Such a
// monitor is missing from the new executor's snapshot, but the new executor does run it. If the monitor kept
// running after the stop, it would report the stopped resource as failed.
func TestMonitorSubmittedDuringExecutorRestartIsCanceledOnStop(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	started := []lrmd.Result{{Op: startOfFS, CallID: 1}}
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: started})
	l.invokeOp(monitorOfFS())
	request := takeRequests(l)[0]
	l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: started})
	l.Answered(request.Token, 2, nil)
	checkStopCancelsMonitor(t, l)
}

func TestMonitorSubmittedDuringRefreshIsCanceledOnStop(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs")
	l.eraseHistory("fs", func(cib.Version, error) {})
	forget := l.Take()[0].(step.ForgetRsc)
	l.invokeOp(monitorOfFS())
	request := takeRequests(l)[0]
	l.Answered(forget.Token, 0, nil)
	l.Answered(request.Token, 2, nil)
	checkStopCancelsMonitor(t, l)
}

func checkStopCancelsMonitor(t *testing.T, l *Node) {
	t.Helper()
	l.invokeOp(stopOfFS)
	if !slices.ContainsFunc(l.Take(), func(a step.Action) bool { _, cancels := a.(step.CancelOp); return cancels }) {
		t.Error("the monitor was not canceled")
	}
}
