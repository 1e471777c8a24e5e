// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// withMeta sets a meta-attribute of the resource "app" in orderedConfig.
func withMeta(config, name, value string) string {
	const app = `<primitive id="app" template="dummy">`
	return strings.Replace(config, app, app+`<meta_attributes id="m"><nvpair id="m1" name="`+name+`" value="`+value+`"/></meta_attributes>`, 1)
}

// This test checks that a node that has lost quorum obeys mandatory ordering constraints when it stops resources.
// The resource "fs" needs quorum. The resource "app" is ordered after "fs" and does not need quorum. If the
// ordering is mandatory, "app" must stop before "fs". If the ordering is optional, "app" must keep running.
func TestResourcesStopInOrderAfterQuorumLoss(t *testing.T) {
	free := withMeta(orderedConfig, "requires", "nothing")
	for name, tc := range map[string]struct {
		config string
		want   []string
	}{
		"mandatory": {free, []string{"stop app", "stop fs"}},
		"optional":  {strings.Replace(free, `first="fs" then="app"`, `first="fs" then="app" kind="Optional"`, 1), []string{"stop fs"}},
	} {
		l := nodeRunning(t, tc.config, "fs", "app")
		l.Now.Wall = time.Unix(1600000000, 0)
		l.QuorumLost()
		if _, got := runOperations(l, ""); !slices.Equal(got, tc.want) {
			t.Errorf("%s: ran %q, want %q", name, got, tc.want)
		}
	}
}

// This test checks that a node that has lost quorum does not stop an unmanaged resource that it has only just
// discovered. The node submits a probe of the unmanaged resource "app", loses quorum, and begins to stop its
// resources. The probe then reports that "app" is running. The node must stop only the managed resource "log".
func TestQuorumLossDoesNotStopANewlyDiscoveredUnmanagedResource(t *testing.T) {
	l := nodeRunning(t, withMeta(orderedConfig, "is-managed", "false"), "log")
	l.Now.Wall = time.Unix(1600000000, 0)
	l.GotMetadata(stopOfFS.Agent, "<resource-agent/>", nil)
	probe := lrmd.Op{Resource: "app", Agent: stopOfFS.Agent, Action: "monitor", UserData: "1:1:7:5deba8b6-2436-43a6-9997-b1b9006f030f"}
	l.invokeOp(probe)
	l.Answered(takeRequests(l)[0].Token, 2, nil)
	l.QuorumLost()
	l.LRMResult(lrmd.Result{Op: probe, CallID: 2})
	if _, got := runOperations(l, ""); !slices.Equal(got, []string{"stop log"}) {
		t.Errorf("ran %q, want only the stop of log", got)
	}
}

// This test checks that a node that is stopping its resources without a DC resubmits a canceled stop. The node
// loses quorum and submits a stop of "app". A refresh of "app" cancels the stop while the stop is still queued in
// the executor. The node must then stop "app" and "fs", in that order.
func TestNodeWithoutADCRetriesACanceledStop(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs", "app")
	l.Now.Wall = time.Unix(1600000000, 0)
	l.GotMetadata(stopOfFS.Agent, "<resource-agent/>", nil)
	l.QuorumLost()
	stop := takeRequests(l)[0]
	l.Answered(stop.Token, 3, nil)
	l.eraseHistory("app", func(cib.Version, error) {})
	forget := l.Take()[0].(step.ForgetRsc)
	l.LRMResult(lrmd.Result{Op: stop.Op, CallID: 3, Status: lrmd.StatusCancelled})
	l.Answered(forget.Token, 0, nil)
	if _, got := runOperations(l, ""); !slices.Equal(got, []string{"stop app", "stop fs"}) {
		t.Errorf("ran %q after the cancellation, want the stops of app and fs", got)
	}
}

// This test checks that a node that shuts down without a DC allows for the time that a stop spends in the
// executor's queue. The stop of "app" has a timeout of 9 seconds, but is queued behind a notify action with a
// timeout of one minute. After 50 seconds, the node must still be waiting for the stop.
func TestShutdownWithoutDCWaitsForSlowNotifyAction(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "app")
	l.Now.Wall, l.ready = time.Unix(1600000000, 0), true
	notify := stopOfFS
	notify.Resource, notify.Action, notify.Timeout = "app", "notify", time.Minute
	l.invokeOp(notify)
	l.Answered(takeRequests(l)[0].Token, 2, nil)
	l.Shutdown(7)
	l.Timer(timerAlone)
	l.Now.Mono += 50 * time.Second
	if l.Timer(timerAlone); l.Left() {
		t.Error("the node gave up its shutdown before the stop had begun")
	}
}
