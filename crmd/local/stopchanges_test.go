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
	"github.com/quorate/quorate/lrmd/certificate"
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
	l.OnInvoke(l.DC, &wire.Invoke{To: l.Cfg.Self, Key: "7:2:0:5deba8b6-2436-43a6-9997-b1b9006f030f", Action: graph.Action{
		Kind: graph.RscOp, Operation: action, OnNode: l.name,
		Primitive:  &graph.Primitive{ID: rsc, Class: "ocf", Provider: "pacemaker", Type: "Dummy"},
		Attributes: []graph.Attr{{Name: certificate.Param, Value: rsc}},
	}})
	return len(takeRequests(l)) > 0
}

// finishStep answers a request with success, and returns the operations that the node runs from then on.
func finishStep(l *Node, x step.Execute) []string {
	l.Answered(x.Token, 9, nil)
	l.LRMResult(lrmd.Result{Op: x.Op, CallID: 9})
	_, names := runOperations(l, "")
	return names
}

// A node that has lost quorum and is stopping "fs" must refuse to activate "app", which depends on "fs". Such an
// action can arrive if the DC sent it just before the ring broke.
func TestDelayedStartOrPromoteIsRefusedAfterQuorumLoss(t *testing.T) {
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

// A node has stopped its resources after losing quorum. It must still accept the start of a resource that needs no
// quorum, and any start once quorum has returned.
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

// The node loses quorum and begins to stop "slow". During that stop, quorum returns, the DC starts "app", and quorum
// is lost again. The node must now stop "app" before "fs", although its original plan does not include "app".
func TestSecondQuorumLossStopsNewlyStartedResourceInOrder(t *testing.T) {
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

// A shutdown that follows a loss of quorum must obey the ordering constraint and stop "app" before "fs". Neither
// resource needs quorum, so the earlier plan does not cover them. Reverse start order would be wrong too, because
// "fs" appears to have started last, as it can after a probe.
func TestShutdownAfterQuorumLossKeepsStopOrder(t *testing.T) {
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

// A node that shuts down without a DC must also stop a resource that has just migrated to it. The only sign of that
// resource is the successful migrate_to in the source node's history.
func TestShutdownWithoutDCStopsResourceThatJustMigratedHere(t *testing.T) {
	const status = `<status><node_state id="1" uname="node1"><lrm id="1"/></node_state>
<node_state id="2" uname="node2"><lrm id="2"><lrm_resources><lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="app_migrate_to_0" operation="migrate_to" call-id="5" rc-code="0" op-status="0" interval="0"
  migrate_source="node2" migrate_target="node1"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`
	for _, fencing := range []string{"true", "false"} {
		config := strings.NewReplacer("</cib>", status, `value="false"`, `value="`+fencing+`"`).Replace(orderedConfig)
		l := joinedNode(t, config, "fs")
		probe := stopOfFS
		probe.Resource, probe.Action = "app", "monitor"
		l.LRMResult(lrmd.Result{Op: probe, CallID: 2, ExitCode: 7})
		l.joined = 0
		l.Shutdown(7)
		l.Timer(timerAlone)
		if _, got := runOperations(l, ""); !slices.Equal(got, []string{"stop app", "stop fs"}) || !l.Left() {
			t.Errorf("stonith-enabled=%s: ran %q, want the stops of app and then fs; left: %v", fencing, got, l.Left())
		}
	}
}
