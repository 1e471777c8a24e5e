// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stack

import (
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
)

// connectedAfterAddress returns a scenario in which the connections of the given remote nodes are ordered after the
// resource "ip". That resource is banned from the remote nodes, as the documentation advises.
func connectedAfterAddress(text string, remotes ...string) variant {
	return variant{text: text, edit: func(root *etree.Element) {
		constraints := document.At(root, "configuration", "constraints")
		for _, name := range remotes {
			document.Add(constraints, "rsc_order", "id", "ip-before-"+name, "first", "ip", "then", name)
			document.Add(constraints, "rsc_location", "id", "ip-off-"+name, "rsc", "ip", "node", name, "score", "-INFINITY")
		}
	}}
}

// recoversLikeControl checks that neither scenario violates a guarantee. If one does, the message includes the blocks
// that crm_mon would show at the end of the run.
func recoversLikeControl(t *testing.T, control, faulty variant) {
	t.Helper()
	for i, v := range []variant{control, faulty} {
		t.Run([]string{"control", "scenario"}[i], func(t *testing.T) {
			trace, failure := v.play(t, 0)
			if failure == nil {
				return
			}
			input, _, _ := strings.Cut(trace[strings.LastIndex(trace, "scheduler input"):], "\n")
			root, err := document.Parse([]byte(input[strings.Index(input, "<cib"):]))
			must(err)
			plan, err := sched.Schedule(sched.Input{CIB: root, Now: epoch.Add(failure.At)})
			must(err)
			t.Errorf("%v\nblocks in the status: %q", failure, plan.Blocks)
		})
	}
}

// Two connections restart with their prerequisite. One has stopped, and the other still waits for a slow stop on its
// node. The promoted instance of a clone then fails. Its recovery must not wait for a notification to the disconnected
// node, because that node can be connected only after the recovery.
func TestCloneRecoversWhileOneOfTwoConnectionsHasStopped(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote name=far
remote name=away
resource name=ip
resource name=db kind=promotable notify=yes
resource name=slow prefer=far stop=15s
move resource=db to=far
set resource=slow
set resource=ip on=stop
crash-service resource=db sick=1 after=1s`, "far", "away")
	recoversLikeControl(t, v.without(" notify=yes"), v)
}

// This is the same situation without any failure. The administrator only moves the promoted role, and the
// service that depends on that role must come back.
func TestSwitchoverEndsWhileOneOfTwoConnectionsHasStopped(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote name=far
remote name=away
resource name=ip
resource name=db kind=promotable notify=yes
resource name=web after=db beside=yes
resource name=slow prefer=far stop=15s
move resource=db to=far
set resource=slow
set resource=ip on=stop
move resource=db to=node3 after=1s`, "far", "away")
	recoversLikeControl(t, v.without(" notify=yes"), v)
}

// The prerequisite of a connection cannot start anywhere, so the remote node stays disconnected. A promoted instance
// that fails on a cluster node must still be recovered.
func TestCloneRecoversOnClusterNodeWhileConnectionIsBlocked(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote
resource name=ip
resource name=db kind=promotable notify=yes
move resource=db to=node3
fail-action resource=ip action=start how=error times=9
crash-service resource=ip
crash-service resource=db sick=1 after=60s`, "far")
	for name, v := range map[string]variant{"control": v.without(" notify=yes"), "scenario": v} {
		t.Run(name, func(t *testing.T) {
			// Ignore the checkers, because the instance on the remote node is unmonitored by design.
			trace, _ := v.play(t, 0)
			if _, later, _ := strings.Cut(trace, "STEP crash-service resource=db"); !strings.Contains(later, "agent: promote of db begins") {
				t.Errorf("db was never promoted again; %d actions did not run", strings.Count(later, "an action did not run"))
			}
		})
	}
}

// Two connections restart with their prerequisite, and only one has stopped so far. A resource on the connected
// node then fails, and its dependent runs on the disconnected node. The plan for the recovery must not contain a cycle.
func TestOrderAcrossRemoteNodesFormsNoCycleWithTheirConnections(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote name=far
remote name=away
resource name=ip
resource name=slow prefer=far stop=15s
resource name=web prefer=far
resource name=app prefer=away after=web
set resource=slow
set resource=ip on=stop
crash-service resource=web sick=1 after=1s`, "far", "away")
	recoversLikeControl(t, v.without("set resource=slow\n").without(" on=stop"), v)
}

// A resource whose node is lost must start on a free cluster node, and not wait for a remote node whose connection
// is blocked.
func TestResourceIsNotAssignedToRemoteNodeWithBlockedConnection(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote
resource name=ip
resource name=base prefer=node3
resource name=web prefer=far
resource name=x copies=2 prefer=node1
resource name=y copies=2 prefer=node2
fail-action resource=ip action=start how=error times=9
set resource=ip
power-off node=node3 after=60s`, "far")
	recoversLikeControl(t, v.without("resource name=web prefer=far\n"), v)
}

// The only instance of a clone loses its node. It must start on a free cluster node, and not wait for a remote node
// whose connection is blocked.
func TestCloneInstanceIsNotAssignedToRemoteNodeWithBlockedConnection(t *testing.T) {
	v := connectedAfterAddress(`cluster nodes=3
remote
resource name=ip
resource name=web prefer=far
resource name=db kind=clone max=1
resource name=x copies=2 prefer=node1
resource name=y copies=2 prefer=node2
move resource=db to=node3
fail-action resource=ip action=start how=error times=9
set resource=ip
power-off node=node3 after=60s`, "far")
	keepsGuarantees(t, v.without(" kind=clone max=1"), v, nil)
}
