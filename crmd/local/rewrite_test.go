// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"errors"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/history"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/transition/graph"
)

// opOfFS returns an operation of the resource fs. The ID makes its transition key unique.
func opOfFS(action string, id, target int) lrmd.Op {
	op := stopOfFS
	op.Action, op.Params = action, map[string]string{}
	op.UserData = graph.Key{ActionID: id, TransitionID: 1, TargetRC: target, UUID: "5deba8b6-2436-43a6-9997-b1b9006f030f"}.String()
	return op
}

// writeLastRecord applies a node's writes to a copy of the record fs_last_0, as the CIB would. It
// calls check after each write that changes the record.
func writeLastRecord(t *testing.T, l *Node, record *etree.Element, check func()) {
	t.Helper()
	for _, a := range l.Take() {
		w, ok := a.(step.Write)
		if !ok {
			continue
		}
		data, err := document.Parse([]byte("<data>" + string(w.Req.Data) + "</data>"))
		if err != nil {
			t.Fatal(err)
		}
		written := data.FindElement("//lrm_rsc_op[@id='fs_last_0']")
		if written == nil {
			continue
		}
		if w.Req.Op == cib.OpReplace {
			record.Attr = nil
		}
		for _, at := range written.Attr {
			document.Set(record, at.Key, at.Value)
		}
		check()
	}
}

// This test checks that no CIB write shows a resource as stopped while its start is unfinished, even if the
// executor restarts during the start. The DC can run the scheduler after any write, and might know of the start
// only from its pending record. If a write removed that record, the DC would start the resource on another node
// too.
func TestStartRemainsPendingWhenExecutorRestarts(t *testing.T) {
	probe := lrmd.Result{Op: opOfFS("monitor", 1, 7), CallID: 1, ExitCode: 7}
	l := nodeRunning(t, orderedConfig)
	l.joined = 1
	l.LRMSnapshot(lrmd.Snapshot{Boot: "1", Results: []lrmd.Result{probe}})
	start := opOfFS("start", 2, 0)
	l.invokeOp(start)
	l.Answered(takeRequests(l)[0].Token, 2, nil)
	lost := lrmd.Result{Op: start, CallID: 2, ExitCode: 1, Status: lrmd.StatusError, Lost: true}
	l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: []lrmd.Result{probe, lost}})
	record := document.New("lrm_rsc_op")
	writeLastRecord(t, l, record, func() {
		if !history.Runs(record) {
			t.Errorf("the history shows the resource as stopped: %s", document.Compact(record))
		}
	})
}

// This test checks that a node that is stopping its resources without a DC continues after an executor restart.
// The executor finishes the stop of "app" and saves the result, but dies before it delivers the result. The
// controller must find the result in the new executor's snapshot, and then stop "fs".
func TestNodeContinuesStoppingResourcesAfterExecutorRestart(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs", "app")
	results := []lrmd.Result{{Op: opOfFS("start", 1, 0), CallID: 1}}
	l.ready, l.boot, l.alone = true, "1", true
	l.GotMetadata(stopOfFS.Agent, "", nil)
	l.stopAll()
	first := takeRequests(l)[0]
	l.Answered(first.Token, 3, nil)
	l.LRMSnapshot(lrmd.Snapshot{Boot: "2", Results: append(results, lrmd.Result{Op: first.Op, CallID: 3})})
	l.GotMetadata(stopOfFS.Agent, "", nil)
	if next := takeRequests(l); first.Op.Resource != "app" || len(next) != 1 || next[0].Op.Resource != "fs" {
		t.Errorf("the stop of %s was followed by %v, want the stop of fs", first.Op.Resource, next)
	}
}

// This test checks that a new operation record keeps no attributes of the previous record, although a CIB update
// merges the new record into the previous one. A leftover restart digest would never match the new parameters, so
// the scheduler would restart the resource again and again. A leftover known-active="false" would make a pending
// or failed stop look harmless.
func TestNewRecordInheritsNoStaleAttributes(t *testing.T) {
	const reloadable = `<resource-agent name="Dummy"><version>1.1</version><parameters><parameter name="device"/></parameters>
<actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>`
	l := nodeRunning(t, orderedConfig)
	state := document.Add(document.Add(l.Root, "status"), "node_state", "id", l.uuid)
	fs := document.Add(document.Add(document.Add(state, "lrm"), "lrm_resources"), "lrm_resource", "id", "fs")
	record := document.Add(fs, "lrm_rsc_op")
	l.GotMetadata(stopOfFS.Agent, reloadable, nil)
	run := func(op lrmd.Op, call int, exit lrmd.ExitCode) {
		l.recordPending(op)
		l.LRMResult(lrmd.Result{Op: op, CallID: call, ExitCode: exit})
		writeLastRecord(t, l, record, func() {})
	}
	run(opOfFS("monitor", 1, 7), 1, 1)
	run(opOfFS("stop", 2, 0), 2, 1)
	if document.Get(record, "op-restart-digest") == "" || document.Get(record, "known-active") != "false" {
		t.Fatalf("the record has nothing to inherit: %s", document.Compact(record))
	}
	run(opOfFS("stop", 3, 0), 3, 0)
	l.GotMetadata(stopOfFS.Agent, "", errors.New("timed out"))
	run(opOfFS("start", 4, 0), 4, 0)
	for _, name := range []string{"op-restart-digest", "known-active"} {
		if value := document.Get(record, name); value != "" {
			t.Errorf("the start has inherited %s=%s", name, value)
		}
	}
}
