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

// nodeWithoutMessaging returns a node that has just begun to stop the given resources because its messaging daemon
// stays down.
func nodeWithoutMessaging(t *testing.T, config string, resources ...string) *Node {
	t.Helper()
	l := nodeRunning(t, config, resources...)
	l.Now.Wall = time.Unix(1600000000, 0)
	l.GotMetadata(stopOfFS.Agent, "<resource-agent/>", nil)
	l.onMessagingTimeout()
	return l
}

// The executor does not run operations in the order of their submission. In this test, the stop of "app" is submitted
// first and has a timeout of 9 seconds. The stop of "log" is submitted second and may take ten minutes. The deadline
// for "app" must allow for the stop of "log" to run first.
func TestDeadlineOfStopAllowsForLaterStops(t *testing.T) {
	l := nodeWithoutMessaging(t, orderedConfig, "fs", "app")
	takeRequests(l)
	l.Cfg.NewID = func() string { return "7d1c0a52-93b4-4f0e-8a55-2f6f3c1e9b10" } // The second stop needs its own key.
	l.runUnordered(l.machine, 0, lrmd.Op{Resource: "log", Agent: stopOfFS.Agent, Action: "stop", Timeout: 10 * time.Minute})
	l.Now.Mono += 9 * time.Minute
	if l.Timer(timerAlone); l.selfStop.failed["app"] {
		t.Error("the stop of app counts as failed, although it may not have begun")
	}
	l.Now.Mono += time.Hour
	if l.Timer(timerAlone); !l.selfStop.failed["app"] {
		t.Error("the node still waits for the stop of app after an hour")
	}
}

func TestPrerequisiteStopsAfterOverdueStopSucceeds(t *testing.T) {
	l := nodeWithoutMessaging(t, orderedConfig, "fs", "app")
	stop := takeRequests(l)[0]
	l.Now.Mono += time.Hour
	l.Timer(timerAlone)
	if early := takeRequests(l); len(early) > 0 {
		t.Fatalf("submitted %v while app may still be running", early)
	}
	if got := finishStep(l, stop); !slices.Equal(got, []string{"stop fs"}) {
		t.Errorf("ran %q after the stop of app, want the stop of fs", got)
	}
}

// The resources "fs", "log" and "app" form a group, and "app" is unmanaged. Fencing is disabled, so the node has to
// stop "log" and "fs" anyway. The node must stop "log" first, no matter which resource had the most recent operation.
func TestPrerequisitesOfUnmanagedResourceStopInOrder(t *testing.T) {
	resources, _, _ := strings.Cut(withMeta(orderedConfig, "is-managed", "false"), "</resources>")
	config := strings.Replace(resources, `<primitive id="fs"`, `<group id="all"><primitive id="fs"`, 1) +
		"</group></resources></configuration></cib>"
	for _, history := range [][]string{{"fs", "log", "app"}, {"app", "log", "fs"}} {
		l := nodeWithoutMessaging(t, config, history...)
		if _, got := runOperations(l, ""); !slices.Equal(got, []string{"stop log", "stop fs"}) {
			t.Errorf("after operations on %q: ran %q, want the stops of log and fs", history, got)
		}
	}
}

func TestNodeWithoutDCCancelsQueuedPromotion(t *testing.T) {
	l := nodeRunning(t, orderedConfig, "fs")
	l.invokeOp(opOfFS("promote", 2, 0))
	l.Answered(takeRequests(l)[0].Token, 2, nil)
	l.onMessagingTimeout()
	if !slices.ContainsFunc(l.Take(), func(a step.Action) bool {
		c, ok := a.(step.CancelOp)
		return ok && c.Resource == "fs" && c.Action == "promote"
	}) {
		t.Error("the promotion stays in the executor's queue")
	}
}
