// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

var startOfFS = lrmd.Op{Resource: "fs", Agent: stopOfFS.Agent, Action: "start", UserData: "1:2:0:5deba8b6-2436-43a6-9997-b1b9006f030f"}

// This test checks that a later snapshot does not bring back a result after a refresh has erased it from the
// history. A stop of "fs" finishes just after the executor has processed a refresh, so the executor keeps the
// stop's result. The controller receives that result first and the answer to the refresh second, so the controller
// erases the result. Then "fs" is started. Finally, the executor sends a snapshot that contains the results of
// both the stop and the start. The resource must still count as running.
func TestSnapshotDoesNotRestoreAnErasedResult(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1"})
	stopped, started := lrmd.Result{Op: stopOfFS, CallID: 1}, lrmd.Result{Op: startOfFS, CallID: 2}
	l.Take()
	l.eraseHistory("fs", func(cib.Version, error) {})
	forget := l.Take()[0].(step.ForgetRsc)
	l.LRMResult(stopped)
	l.Answered(forget.Token, 0, nil)
	l.LRMResult(started)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: []lrmd.Result{stopped, started}})
	if !l.isActive("fs") {
		t.Error("the running resource is recorded as stopped")
	}
}

func TestResourceCountsAsRecoveredAfterAnInjectedFailure(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs", "ip", "web")
	for _, rsc := range []string{"web", "ip", "fs"} {
		l.OnFail(&wire.Fail{To: l.Cfg.Self, Resource: rsc})
	}
	r := l.history.Resource("fs")
	if status.NewerOp(r.Last(), r.Records["fs_last_failure_0"]) != 0 {
		t.Fatal("the failure was not recorded")
	}
	l.LRMResult(lrmd.Result{Op: stopOfFS, CallID: 4})
	l.LRMResult(lrmd.Result{Op: startOfFS, CallID: 5})
	if status.NewerOp(r.Last(), r.Records["fs_last_failure_0"]) <= 0 {
		t.Error("the failure seems to follow the restart, so the resource would be restarted again")
	}
}
