// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

const reloadingAgent = `<resource-agent name="Dummy"><version>1.1</version><parameters>
<parameter name="state"/><parameter name="level" reloadable="1"/></parameters>
<actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>`

// This test checks that a restarted controller recomputes the restart digest when it rebuilds its history. Without
// that digest, a change of a reloadable parameter would restart the resource.
func TestNewControllerRecomputesRestartDigest(t *testing.T) {
	start := startOfFS
	start.Params = map[string]string{"state": "/a", "level": "1", "CRM_meta_timeout": "20000"}
	promote := start
	promote.Action, promote.UserData = "promote", "7:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
	for attr, results := range map[string][]lrmd.Result{
		"op-restart-digest":         {{Op: start, CallID: 1}},
		"started-op-restart-digest": {{Op: start, CallID: 1}, {Op: promote, CallID: 2}},
	} {
		for _, joined := range []bool{false, true} {
			l := nodeRunning(t, orderedConfig)
			l.mayWriteHistory = func() bool { return joined }
			l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: results})
			for _, a := range l.Take() {
				if m, ok := a.(step.Metadata); ok {
					l.GotMetadata(m.Agent, reloadingAgent, nil)
				}
			}
			if document.Get(l.history.Resource("fs").Last(), attr) != opdigest.Only(start.Params, []string{"state"}) {
				t.Errorf("%s is missing or wrong: %s", attr, document.Compact(l.history.LRM()))
			}
			if wrote := slices.ContainsFunc(l.Take(), func(a step.Action) bool { _, ok := a.(step.Write); return ok }); wrote != joined {
				t.Errorf("%s: joined = %t, but wrote = %t", attr, joined, wrote)
			}
		}
	}
}

// This test checks that a resource keeps its restart digest if the executor crashes during a promotion. The
// controller cannot copy the digest from the CIB when it rebuilds the history, because the pending record of the
// promotion has replaced the record of the start.
func TestRestartDigestSurvivesExecutorCrashDuringPromotion(t *testing.T) {
	start := startOfFS
	start.Params = map[string]string{"state": "/a", "level": "1"}
	promote := start
	promote.Action, promote.UserData = "promote", "7:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
	for _, crashes := range []bool{false, true} {
		l := nodeRunning(t, orderedConfig)
		var submitted lrmd.Op
		answer := func() {
			for _, a := range l.Take() {
				switch a := a.(type) {
				case step.Metadata:
					l.GotMetadata(a.Agent, reloadingAgent, nil)
				case step.Execute:
					submitted = a.Op
					l.onAnswer(a.Token, 2, nil)
				}
			}
		}
		started := lrmd.Result{Op: start, CallID: 1}
		l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: []lrmd.Result{started}})
		answer()
		l.invokeOp(promote)
		answer()
		if crashes {
			lost := lrmd.Result{Op: promote, CallID: 2, ExitCode: 1, Status: lrmd.StatusError, Lost: true}
			l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{started, lost}})
			answer()
		}
		l.LRMResult(lrmd.Result{Op: submitted, CallID: 3})
		if document.Get(l.history.Resource("fs").Last(), "started-op-restart-digest") != opdigest.Only(start.Params, []string{"state"}) {
			t.Errorf("crashes = %t: the digest is missing or wrong: %s", crashes, document.Compact(l.history.LRM()))
		}
	}
}
