// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/outcome"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
	"github.com/quorate/quorate/transition/graph"
)

const monitoredConfig = `<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="fs" class="ocf" provider="pacemaker" type="Dummy"><operations>
<op id="m" name="monitor" interval="10s" on-fail="%s"/></operations></primitive></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// monitorEndings lists the ways in which a recurring monitor can end while its resource keeps running. Each of them
// deletes or overwrites the monitor's operation record.
var monitorEndings = map[string]func(*Node){
	"canceled": func(l *Node) {
		l.invokeCancel(&graph.Action{Primitive: &graph.Primitive{ID: "fs"}, Attributes: []graph.Attr{
			{Name: "CRM_meta_operation", Value: "monitor"}, {Name: "CRM_meta_interval", Value: "10000"},
		}}, "key")
		l.Answered(l.Take()[0].(step.CancelOp).Token, 0, nil)
	},
	"replaced": func(l *Node) {
		op := monitorOfFS()
		op.UserData = "2:2:0:5deba8b6-2436-43a6-9997-b1b9006f030f"
		l.invokeOp(op)
	},
	"canceled for a stop that did not run": func(l *Node) {
		l.invokeOp(stopOfFS)
		l.LRMResult(lrmd.Result{Op: stopOfFS, CallID: 3, Status: lrmd.StatusCancelled})
	},
}

// nodeWithMonitorResults returns a node on which the monitor of the running resource fs has reported the given results.
func nodeWithMonitorResults(t *testing.T, onFail string, results ...lrmd.ExitCode) *Node {
	t.Helper()
	l := nodeRunning(t, fmt.Sprintf(monitoredConfig, onFail), "fs")
	for _, rc := range results {
		l.LRMResult(lrmd.Result{Op: monitorOfFS(), CallID: 2, ExitCode: rc})
	}
	l.Take()
	return l
}

// schedulerView reports two conclusions that the scheduler draws about the resource "fs": whether a recurring
// monitor is running, and whether the resource has failed.
func schedulerView(t *testing.T, l *Node) (monitored, failed bool) {
	t.Helper()
	root := document.Clone(l.Root)
	document.At(root, "status", "node_state").AddChild(l.history.LRM())
	c, err := status.Unpack(root, status.Settings{Now: time.Unix(1e9, 0)})
	if err != nil {
		t.Fatal(err)
	}
	monitored = slices.ContainsFunc(c.Intents, func(i status.Intent) bool { return i.Kind == status.IntentAction && i.IntervalMS > 0 })
	return monitored, c.FindResource("fs", status.MatchExact).Is(status.Failed)
}

// This test checks that the scheduler does not regard a monitor as running after the monitor has ended, even
// though the monitor's failure record remains.
func TestTerminatedMonitorDoesNotCountAsRunning(t *testing.T) {
	for name, end := range monitorEndings {
		for onFail, rc := range map[string]lrmd.ExitCode{"restart": outcome.Degraded, "ignore": outcome.GenericError} {
			l := nodeWithMonitorResults(t, onFail, rc)
			if monitored, _ := schedulerView(t, l); !monitored {
				t.Fatalf("on-fail=%s: the running monitor would be requested again", onFail)
			}
			end(l)
			if monitored, _ := schedulerView(t, l); monitored {
				t.Errorf("%s, on-fail=%s: the monitor counts as running", name, onFail)
			}
		}
	}
}

func TestSchedulerUsesLastResultOfTerminatedMonitor(t *testing.T) {
	const ok, bad = outcome.OK, outcome.GenericError
	for name, end := range monitorEndings {
		for _, results := range [][]lrmd.ExitCode{{bad, ok}, {outcome.NotRunning, ok}, {bad}, {ok, bad}, {bad, ok, bad}} {
			l := nodeWithMonitorResults(t, "restart", results...)
			end(l)
			if _, failed := schedulerView(t, l); failed != (results[len(results)-1] != ok) {
				t.Errorf("%s after the results %v: failed = %t", name, results, failed)
			}
		}
	}
}

func TestMonitorCancellationUpdatesTheFailureRecord(t *testing.T) {
	l := nodeWithMonitorResults(t, "ignore", outcome.GenericError)
	monitorEndings["canceled"](l)
	request := l.Take()[0].(step.Write).Req
	record, err := document.Parse(request.Data)
	if err != nil || request.Op != cib.OpModify || request.CanCreate || !status.IsCanceled(record) {
		t.Errorf("the first write is %+v", request)
	}
}

// This test checks that the scheduler sees a new failure of a running monitor after the following steps: the
// monitor fails, is canceled, is started again and fails again. The CIB merges the new failure into the old
// failure record, which is still marked as canceled. That mark must not hide the new failure.
func TestSchedulerSeesNewFailureOfRestartedMonitor(t *testing.T) {
	l := nodeWithMonitorResults(t, "restart", outcome.GenericError, outcome.OK)
	monitorEndings["canceled"](l)
	merged := l.history.Resource("fs").Records["fs_last_failure_0"]
	l.LRMResult(lrmd.Result{Op: monitorOfFS(), CallID: 3, ExitCode: outcome.GenericError})
	for _, a := range l.history.Resource("fs").Records["fs_last_failure_0"].Attr {
		document.Set(merged, a.Key, a.Value)
	}
	l.history.Resource("fs").Records["fs_last_failure_0"] = merged
	if monitored, failed := schedulerView(t, l); !monitored || !failed {
		t.Errorf("monitored = %t, failed = %t", monitored, failed)
	}
}
