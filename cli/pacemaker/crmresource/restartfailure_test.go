// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmresource

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/pengine/status"
)

// idleController is a controller whose cluster is always idle.
type idleController struct{ crmd.Controller }

func (idleController) Status(context.Context) (crmd.Status, error) {
	return crmd.Status{DC: "alpha", State: "S_IDLE", Idle: true}, nil
}

// A quietStore is a CIB store that can be watched, but never reports a change.
type quietStore struct{ cib.Store }

func (quietStore) Watch(context.Context) (cib.Watch, error) { return quietWatcher{}, nil }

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
		code            exit.Code
		message         string
	}{
		{"start", "INFINITY", 0, exit.Error, "db failed to start on alpha: bad file"},
		{"stop", "INFINITY", 1, exit.Error, "db failed to stop on alpha: busy"},
		{"start", "1", 0, exit.Timeout, "Pending actions"}, // the cluster will try again
	} {
		b := newFixture(t)
		if err := os.WriteFile(b.path, fmt.Appendf(nil, failedOnce, tt.failCount, tt.stopResult), 0o600); err != nil {
			t.Fatal(err)
		}
		synctest.Test(t, func(t *testing.T) {
			k := &invocation{o: &options{resource: "db"}, ctx: t.Context(), io: &cli.IO{
				Stdout: io.Discard, Stderr: io.Discard, Env: func(name string) string { return map[string]string{"CIB_file": b.path}[name] },
			}}
			if err := k.load(); err != nil {
				t.Fatal(err)
			}
			k.store = quietStore{k.store}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			err := k.awaitStep(ctx, idleController{}, tt.task, func(*status.Cluster) bool { return false })
			if exit.Of(err) != tt.code || !strings.Contains(fmt.Sprint(err), tt.message) {
				t.Errorf("%+v: got %v", tt, err)
			}
		})
	}
}
