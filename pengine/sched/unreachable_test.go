// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/transition/graph"
)

// A waitingGraph maps each action of a graph to its inputs. Actions are named in the form KEY@NODE.
type waitingGraph map[string][]string

// scheduleOnTwoNodes schedules a cluster whose second node is healthy and runs the fence device.
func scheduleOnTwoNodes(t *testing.T, firstNode, text string) waitingGraph {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate\nnode n2\nnode n1 " + firstNode +
		"\nprimitive f stonith:fence_x\nran n2 f start\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return waitingGraphOf(res.Graph)
}

func waitingGraphOf(g *graph.Graph) waitingGraph {
	names, w := map[int]string{}, waitingGraph{}
	for _, s := range g.Synapses {
		names[s.Actions[0].ID] = s.Actions[0].OperationKey + "@" + s.Actions[0].OnNode
	}
	for _, s := range g.Synapses {
		inputs := []string{}
		for _, in := range s.Inputs {
			inputs = append(inputs, names[in.ActionID])
		}
		w[names[s.Actions[0].ID]] = inputs
	}
	return w
}

func (w waitingGraph) waits(then, first string, seen map[string]bool) bool {
	for _, in := range w[then] {
		if in == first {
			return true
		}
		if !seen[in] {
			if seen[in] = true; w.waits(in, first, seen) {
				return true
			}
		}
	}
	return false
}

func (w waitingGraph) checkOrder(t *testing.T, first, then string) {
	t.Helper()
	if !w.waits(then, first, map[string]bool{}) || w.waits(first, then, map[string]bool{}) {
		t.Errorf("%s does not come after %s in %v", then, first, w)
	}
}

func (w waitingGraph) checkAbsent(t *testing.T, prefix string) {
	t.Helper()
	for name := range w {
		if strings.HasPrefix(name, prefix) {
			t.Errorf("%s is scheduled in %v", name, w)
		}
	}
}

// Parts of the CIBs in this file.
const (
	stoppingBase = "primitive base meta.target-role=Stopped\nran n2 base start\n"
	runningGuest = `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="true" absent="false"><lrm id="g"><lrm_resources/></lrm></node_state>
ran n1 vm start
ran n1 g start type=remote container=vm
`
	runningRemote = `xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"><lrm id="far"/></node_state>
ran n1 far start
`
	promotableClone = "clone c meta.promotable=true\n  primitive p\nlocation l c n2 100 role=Promoted\n"
	// runningReplicas describes two running replicas: b-0 on n2 and b-1 on n1. Each test adds the history of the
	// resource inside b-1.
	runningReplicas = `xml status <node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true" absent="false"/>
xml status <node_state id="b-1" uname="b-1" remote_node="true" in_ccm="true" absent="false"/>
xml b-0 <transient_attributes id="t"><instance_attributes id="i"><nvpair id="v" name="master-p" value="5"/></instance_attributes></transient_attributes>
ran n2 b-podman-0 start op-digest=none
ran n2 b-0 start type=remote container=b-podman-0
ran b-0 p start
ran n1 b-podman-1 start
ran n1 b-1 start type=remote container=b-podman-1
`
)

func TestPrerequisiteStopsOnlyAfterPromotedReplicaIsFenced(t *testing.T) {
	const config = stoppingBase + `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive p
order o base b then-action=promote
` + runningReplicas + "ran b-1 p promote\n"
	scheduleOnTwoNodes(t, "lost", config).checkOrder(t, "stonith-n1-reboot@n1", "base_stop_0@n2")
	scheduleOnTwoNodes(t, "", config+"ran n1 b-1 monitor interval=30s rc=1").checkOrder(t, "b-podman-1_stop_0@n1", "base_stop_0@n2")
}

// This test checks that the resource "base" stops only after an unreachable remote or guest node has been fenced
// or reconnected. The wait is needed because a dependent of "base" has not been probed on that node and might be
// running there.
func TestStopOfPrerequisiteWaitsForUnreachableNode(t *testing.T) {
	const (
		primitive = stoppingBase + "primitive p\norder o base p\n"
		clone     = stoppingBase + promotableClone + "order o base c then-action=promote\n"
		remote    = "primitive far ocf:pacemaker:remote\n" + runningRemote
		guest     = "primitive vm meta.remote-node=g\n" + runningGuest
	)
	for name, c := range map[string]struct{ n1, text, first string }{
		"the connection failed":  {"", primitive + remote + "ran n1 far monitor interval=30s rc=1", "stonith-far-reboot@far"},
		"the guest's host died":  {"lost", primitive + guest, "stonith-n1-reboot@n1"},
		"the container failed":   {"", primitive + guest + "ran n1 vm monitor interval=30s rc=1", "vm_stop_0@n1"},
		"the holder has crashed": {"lost", clone + remote, "far_start_0@n2"},
	} {
		t.Run(name, func(t *testing.T) { scheduleOnTwoNodes(t, c.n1, c.text).checkOrder(t, c.first, "base_stop_0@n2") })
	}
}

func TestUnprobedResourceWaitsUntilRemovedGuestIsDown(t *testing.T) {
	const failed = runningGuest + "ran n1 g monitor interval=30s rc=1\n"
	t.Run("the container is removed", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", promotableClone+"ran n2 p start\n"+failed).checkOrder(t, "vm_stop_0@n1", "p_promote_0@n2")
	})
	t.Run("the container stays", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", "primitive vm\nprimitive p\nlocation l p n2 100\n"+failed).checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
	})
	t.Run("the connection has stopped", func(t *testing.T) {
		stopped := strings.Replace(failed, `in_ccm="true"`, `in_ccm="false" unprobed="p"`, 1) + "ran n1 g stop"
		scheduleOnTwoNodes(t, "", "primitive vm\nprimitive p\nlocation l p n2 100\n"+stopped).checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
	})
	t.Run("a replica is removed", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", oneReplica+runningReplicas).checkOrder(t, "b-podman-1_stop_0@n1", "p_promote_0@b-0")
	})
}

const oneReplica = "bundle b podman.image=i podman.promoted-max=1 network.control-port=9999\n  primitive p\nlocation l b n2 100\n"

// This test checks that the cluster does not promote a second instance of a clone while the first cannot be
// demoted. The promoted instance runs on a guest node that has been removed from the configuration. The guest's
// host is in maintenance, so the guest keeps running and the instance stays promoted.
func TestPromotedInstanceOnARemovedGuestPreventsASecondPromotion(t *testing.T) {
	const maintenance = "attr.maintenance=true"
	scheduleOnTwoNodes(t, maintenance, promotableClone+"ran n2 p start\n"+runningGuest+"ran g p promote").checkAbsent(t, "p_promote")
	scheduleOnTwoNodes(t, maintenance, oneReplica+runningReplicas+"ran b-1 p promote").checkAbsent(t, "p_promote")
}

func TestDisconnectedGuestKeepsResourcesDuringHostMaintenance(t *testing.T) {
	w := scheduleOnTwoNodes(t, "attr.maintenance=true", `primitive vm meta.remote-node=g
primitive p
primitive app
order o p app
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="false"><lrm id="g" clean_disconnect="true"><lrm_resources/></lrm></node_state>
ran n1 vm start
ran n1 g stop type=remote
ran g p start
ran n2 app start`)
	w.checkAbsent(t, "app_stop")
	w.checkAbsent(t, "p_st")
}
