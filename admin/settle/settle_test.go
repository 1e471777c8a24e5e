// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package settle

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/resource"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// A quietWatcher never reports a change.
type quietWatcher struct{}

func (quietWatcher) Next(context.Context) (cib.Change, error) { return cib.Change{}, cib.ErrClosed }
func (quietWatcher) Close() error                             { return nil }

// failedOnce is a cluster of one node on which db has failed to start and was then stopped. The arguments are the fail
// count and the result of the stop.
const failedOnce = `<cib validate-with="pacemaker-3.8" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config><nodes><node id="1" uname="alpha"/></nodes>
<resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="t"><nvpair id="f" name="fail-count-db#start_0" value="%s"/></instance_attributes>
</transient_attributes><lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="db_last_failure_0" operation="start" call-id="1" rc-code="1" op-status="0" interval="0" exit-reason="bad file"
 transition-key="1:1:0:x"/>
<lrm_rsc_op id="db_last_0" operation="stop" call-id="2" rc-code="%d" op-status="0" interval="0" exit-reason="busy" transition-key="2:1:0:x"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`

func TestRestartEndsWhenTheClusterHasGivenUp(t *testing.T) {
	for _, tt := range []struct {
		task, failCount string
		stopResult      int
		message         string
	}{
		{"start", "INFINITY", 0, "db failed to start on alpha: bad file"},
		{"stop", "INFINITY", 1, "db failed to stop on alpha: busy"},
		{"start", "1", 0, "Pending actions"}, // the cluster will try again
	} {
		synctest.Test(t, func(t *testing.T) {
			root, err := document.Parse(fmt.Appendf(nil, failedOnce, tt.failCount, tt.stopResult))
			if err != nil {
				t.Fatal(err)
			}
			c := Cluster{
				Status: func(context.Context) (crmd.Status, error) {
					return crmd.Status{DC: "alpha", State: "S_IDLE", Idle: true}, nil
				},
				Watch: func(context.Context) (cib.Watch, error) { return quietWatcher{}, nil },
				Read: func() (*etree.Element, *status.Cluster, error) {
					state, err := status.Unpack(root, status.Settings{Now: time.Now()})
					return root, state, err
				},
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			err = c.awaitTask(ctx, "db", tt.task, func(*status.Cluster) bool { return false })
			if !strings.Contains(fmt.Sprint(err), tt.message) {
				t.Errorf("%+v: got %v", tt, err)
			}
		})
	}
}

func TestRestartIsCanceledIfTargetRoleHasChanged(t *testing.T) {
	writes := 0
	c := Cluster{Write: func(context.Context, resource.Step) error {
		writes++
		return &cib.Error{Code: cib.CodeNoSuch}
	}}
	err := c.Restart(t.Context(), "db", resource.Restart{Stop: resource.Change{{}}, Resume: resource.Change{{}}})
	if writes != 1 || !strings.Contains(fmt.Sprint(err), "db was not restarted") {
		t.Errorf("%d writes, error %v", writes, err)
	}
}

func TestWaitEndsOnlyInALastingState(t *testing.T) {
	for _, tt := range []struct {
		seen   []Progress // the last value repeats
		checks int
		err    error
	}{
		{[]Progress{Done}, 4, nil},
		{[]Progress{Done, Done, Busy, Done}, 7, nil},
		{[]Progress{Idle, Idle, Idle, Idle, Done}, 8, nil},
		{[]Progress{Idle, Busy, Idle}, 8, ErrIdle},
		{[]Progress{Busy}, 10, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 950*time.Millisecond)
			defer cancel()
			checks := 0
			err := Wait(ctx, Options{Poll: 100 * time.Millisecond, GiveUp: 500 * time.Millisecond}, func() (Progress, error) {
				checks++
				return tt.seen[min(checks, len(tt.seen))-1], nil
			})
			if checks != tt.checks || !errors.Is(err, tt.err) {
				t.Errorf("%+v: got %v after %d checks", tt, err, checks)
			}
		})
	}
}
