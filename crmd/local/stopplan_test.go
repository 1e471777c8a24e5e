// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

// This test checks what a shutdown without a DC does with a resource that a blocked resource depends on. The
// resource "app" is unmanaged, depends on "fs", and has failed to stop. If fencing is enabled, the node must leave
// "fs" running. If fencing is disabled, the node must stop "fs".
func TestShutdownWithoutDCLeavesPrerequisiteOfBlockedResourceToFencing(t *testing.T) {
	const app = `<primitive id="app" template="dummy">`
	const unmanaged = `<meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/></meta_attributes>`
	for fencing, want := range map[string][]string{"true": nil, "false": {"stop fs"}} {
		config := strings.Replace(orderedConfig, `value="false"`, `value="`+fencing+`"`, 1)
		l := nodeRunning(t, strings.Replace(config, app, app+unmanaged, 1), "fs", "app")
		l.Now.Wall = time.Unix(1600000000, 0)
		l.ready = true
		stop := stopOfFS
		stop.Resource = "app"
		l.LRMResult(lrmd.Result{Op: stop, CallID: 3, ExitCode: 1})
		l.Shutdown(7)
		l.Timer(timerAlone)
		if _, got := runOperations(l, ""); !slices.Equal(got, want) {
			t.Errorf("stonith-enabled=%s: ran %q, want %q", fencing, got, want)
		}
	}
}

// This test checks that a stop without a DC uses the parameters with which the resource was started. The resource
// "fs" is started with device=/dev/vda, but the configuration has since changed to /dev/vdb. The node then shuts
// down without a DC. The stop must use /dev/vda, both if the start is still running and if the start has finished
// (the control case).
func TestNodeWithoutDCStopsResourceWithOriginalParameters(t *testing.T) {
	for name, finished := range map[string]bool{"control": true, "start still running": false} {
		t.Run(name, func(t *testing.T) {
			l := nodeRunning(t, strings.Replace(orderedConfig, `value="false"`, `value="true"`, 1))
			l.Now.Wall = time.Unix(1600000000, 0)
			l.ready = true
			start := lrmd.Op{
				Resource: "fs", Agent: lrmd.Agent{Class: "ocf", Provider: "pacemaker", Type: "Dummy"}, Action: "start",
				Params: map[string]string{"device": "/dev/vda"}, UserData: "1:1:0:5deba8b6-2436-43a6-9997-b1b9006f030f",
			}
			l.invokeOp(start)
			for _, a := range l.Take() {
				if x, ok := a.(step.Execute); ok {
					l.Answered(x.Token, 1, nil)
				}
			}
			l.GotMetadata(start.Agent, "<resource-agent/>", nil)
			if finished {
				l.LRMResult(lrmd.Result{Op: start, CallID: 1})
			}
			l.Shutdown(7)
			l.Timer(timerAlone)
			for _, a := range l.Take() {
				if x, ok := a.(step.Execute); ok && x.Op.Action == "stop" {
					if got := x.Op.Params["device"]; got != "/dev/vda" {
						t.Errorf("fs was started on /dev/vda and is stopped on %s", got)
					}
					return
				}
			}
			t.Fatal("fs was not stopped")
		})
	}
}
