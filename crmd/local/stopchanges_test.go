// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/transition/graph"
)

// joinedNode is like nodeRunning, but the node has joined a DC and knows the metadata of its agent.
func joinedNode(t *testing.T, config string, resources ...string) *Node {
	t.Helper()
	l := nodeRunning(t, config, resources...)
	l.Now.Wall, l.ready, l.joined, l.DC = time.Unix(1600000000, 0), true, 1, messaging.MemberID{Node: 2}
	l.GotMetadata(stopOfFS.Agent, "<resource-agent/>", nil)
	l.agent(stopOfFS.Agent).asked = true
	ids := 0
	l.Cfg.NewID = func() string {
		ids++
		return fmt.Sprintf("%08d-8ee4-4878-b36a-99f2d58b0d9f", ids)
	}
	return l
}

// orderAction delivers an action from the DC, and reports whether the node has submitted it.
func orderAction(l *Node, action, rsc string) bool {
	deliverOrder(l, &wire.Invoke{To: l.Cfg.Self, Key: "7:2:0:5deba8b6-2436-43a6-9997-b1b9006f030f", Action: graph.Action{
		Kind: graph.RscOp, Operation: action, OnNode: l.name,
		Primitive: &graph.Primitive{ID: rsc, Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
	}})
	return len(takeRequests(l)) > 0
}

// finishStep acts as the executor and completes the operation x successfully. It then runs all operations that the
// node submits as a result, and returns their names.
func finishStep(l *Node, x step.Execute) []string {
	l.Answered(x.Token, 9, nil)
	l.LRMResult(lrmd.Result{Op: x.Op, CallID: 9})
	_, names := runOperations(l, "")
	return names
}

// This test checks that a node that has lost quorum refuses to start, promote, migrate or reload "app" once the
// node has begun to stop "fs", on which "app" depends. The node can receive such an action if the DC sent the
// action just before the ring broke.
func TestDependentCannotStartAfterQuorumLoss(t *testing.T) {
	for _, action := range []string{"start", "promote", "migrate_from", "reload-agent"} {
		for _, stopped := range []bool{false, true} {
			l := joinedNode(t, orderedConfig, "fs")
			l.QuorumLost()
			if stop := takeRequests(l)[0]; stopped {
				finishStep(l, stop)
			}
			if orderAction(l, action, "app") {
				t.Errorf("the %s of app runs after the stop of fs has begun (finished: %v)", action, stopped)
			}
		}
	}
}

// This test checks that a node still accepts safe starts after it has lost quorum and stopped its resources.
// Without quorum, the node must accept the start of "app", which does not need quorum. After quorum has returned,
// the node must also accept the start of "fs".
func TestNodeStillAcceptsSafeStartsAfterQuorumLoss(t *testing.T) {
	l := joinedNode(t, withMeta(orderedConfig, "requires", "nothing"), "log")
	l.QuorumLost()
	runOperations(l, "")
	if !orderAction(l, "start", "app") {
		t.Error("a resource that needs no quorum is not started")
	}
	if l.Quorum.Quorate = true; !orderAction(l, "start", "fs") {
		t.Error("a resource is not started although quorum has returned")
	}
}

// This test checks that a second loss of quorum stops a newly started resource in the right order. The node loses
// quorum and begins to stop the resource "slow". While that stop is running, quorum returns, the DC starts "app",
// and quorum is lost again. The node must stop "app" before "fs", although the stop plan from the first loss of
// quorum does not include "app".
func TestResourcesStopInOrderAfterSecondQuorumLoss(t *testing.T) {
	config := strings.Replace(orderedConfig, "</resources><constraints>",
		`<primitive id="slow" template="dummy"/></resources><constraints><rsc_order id="s" first="fs" then="slow"/>`, 1)
	l := joinedNode(t, config, "fs", "slow")
	l.QuorumLost()
	slow := takeRequests(l)[0]
	l.Quorum.Quorate = true
	start := stopOfFS
	start.Resource, start.Action = "app", "start"
	l.LRMResult(lrmd.Result{Op: start, CallID: 3})
	l.Quorum.Quorate = false
	l.QuorumLost()
	_, got := runOperations(l, "")
	if got = append(got, finishStep(l, slow)...); !slices.Equal(got, []string{"stop app", "stop fs"}) {
		t.Errorf("ran %q, want the stops of app and then fs", got)
	}
}

// This test checks that a shutdown obeys ordering constraints if it follows a loss of quorum. The resources "app"
// and "fs" do not need quorum, so the stop plan that the node makes after the loss of quorum includes neither of
// them. At the shutdown, the node must stop "app" before "fs". Stopping them in reverse start order would be
// wrong, because the history shows "fs" as the last resource to start, which can happen after a probe.
func TestShutdownAfterQuorumLossObeysOrderingConstraints(t *testing.T) {
	config := strings.Replace(withMeta(orderedConfig, "requires", "nothing"), `<primitive id="fs" template="dummy">`,
		`<primitive id="fs" template="dummy"><meta_attributes id="f"><nvpair id="f1" name="requires" value="nothing"/></meta_attributes>`, 1)
	for name, begin := range map[string]func(*Node){"quorum": (*Node).QuorumLost, "messaging": (*Node).onMessagingTimeout} {
		l := joinedNode(t, config, "log", "app", "fs")
		l.joined = 0
		begin(l)
		log := takeRequests(l)[0]
		l.Shutdown(7)
		l.Timer(timerAlone)
		_, got := runOperations(l, "")
		if got = append(got, finishStep(l, log)...); !slices.Equal(got, []string{"stop app", "stop fs"}) {
			t.Errorf("after the loss of %s: ran %q, want the stops of app and then fs", name, got)
		}
	}
}

// This test checks that a node that shuts down without a DC also stops a resource that has just migrated to the
// node. The resource "app" has migrated from node2 to node1, but the only evidence is its hold.
// When node1 shuts down, it must stop "app" and then "fs".
func TestShutdownWithoutDCStopsNewlyMigratedResource(t *testing.T) {
	for _, fencing := range []string{"true", "false"} {
		config := strings.ReplaceAll(orderedConfig, `value="false"`, `value="`+fencing+`"`)
		l := joinedNode(t, config, "fs")
		probe := stopOfFS
		probe.Resource, probe.Action = "app", "monitor"
		l.LRMResult(lrmd.Result{Op: probe, CallID: 2, ExitCode: 7})
		l.OnHolds(hold.Update{Seal: "s", Holds: []hold.Hold{{Resource: "app"}, {Resource: "fs"}}})
		l.joined = 0
		l.Shutdown(7)
		l.Timer(timerAlone)
		if _, got := runOperations(l, ""); !slices.Equal(got, []string{"stop app", "stop fs"}) || !l.Left() {
			t.Errorf("stonith-enabled=%s: ran %q, want the stops of app and then fs; left: %v", fencing, got, l.Left())
		}
	}
}
