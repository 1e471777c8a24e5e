// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/internal/terse"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/status"
)

// unprobedReplica is a CIB fragment with a promotable bundle. A refresh has erased the history of the clone
// instance in replica b-1, so that instance might be promoted already. Each test adds the histories of the
// container and connection of b-1.
const unprobedReplica = `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.ip-range-start=192.0.2.1
  primitive p
defaults resource-stickiness=100
primitive far ocf:pacemaker:remote
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>
xml status <node_state id="b-0" uname="b-0" remote_node="true" in_ccm="true" absent="false"/>
xml status <node_state id="b-1" uname="b-1" remote_node="true" in_ccm="true" absent="false"/>
xml b-0 <transient_attributes id="t"><instance_attributes id="i"><nvpair id="v" name="master-p" value="5"/></instance_attributes></transient_attributes>
ran n1 far start
ran far b-ip-192.0.2.2 start provider=heartbeat type=IPaddr2
ran n2 b-ip-192.0.2.1 start provider=heartbeat type=IPaddr2
ran n2 b-podman-0 start provider=heartbeat type=podman
ran n2 b-podman-1 monitor rc=7 provider=heartbeat type=podman
ran n2 b-0 start type=remote container=b-podman-0
ran b-0 p start
`

const (
	containerOnRemote = "ran far b-podman-1 start provider=heartbeat type=podman\n"
	replicaConnection = "ran n1 b-1 start type=remote container=b-podman-1\n"
)

// scheduleBundle is like [scheduleOnTwoNodes], but also writes the digests of a bundle's generated parameters into
// the history. Without those digests, the scheduler would restart the bundle's resources.
func scheduleBundle(t *testing.T, firstNode, text string) waitingGraph {
	t.Helper()
	root, err := terse.CIB("option dc-version=2.1.5-quorate\nnode n2\nnode n1 " + firstNode +
		"\nprimitive f stonith:fence_x\nran n2 f start\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	c, err := status.Unpack(document.Clone(root), status.Settings{Now: testTime})
	if err != nil {
		t.Fatal(err)
	}
	for op := range document.All(root, "lrm_rsc_op") {
		if r := c.FindResource(document.ID(op.Parent()), status.MatchExact); r != nil && r.InBundle() {
			document.Set(op, "op-digest", c.CompareDigest(r, op, c.FindNode(document.Get(op, "on_node"))).All)
		}
	}
	res, err := sched.Schedule(sched.Input{CIB: root, Now: testTime, TransitionID: 1})
	if err != nil {
		t.Fatal(err)
	}
	return waitingGraphOf(res.Graph)
}

func TestConnectionLossDoesNotCountAsReplicaFencing(t *testing.T) {
	const text = unprobedReplica + containerOnRemote + replicaConnection
	scheduleBundle(t, "lost", text).checkOrder(t, "b-podman-1_stop_0@far", "stonith-b-1-reboot@b-1")
	w := scheduleBundle(t, "lost", text+stoppingBase+"order o base b then-action=promote")
	w.checkOrder(t, "b-podman-1_stop_0@far", "base_stop_0@n2")
}

func TestUnreachableReplicaBlocksPromotion(t *testing.T) {
	disconnected := strings.Replace(unprobedReplica, `uname="b-1" remote_node="true" in_ccm="true"`,
		`uname="b-1" remote_node="true" in_ccm="false" unprobed="p"`, 1)
	const stopped = replicaConnection + "ran n1 b-1 stop\n"
	t.Run("its container is in maintenance", func(t *testing.T) {
		scheduleBundle(t, "attr.maintenance=true", disconnected+containerOnRemote+stopped).checkAbsent(t, "p_promote")
	})
	t.Run("its container is unprobed on a disconnected node in maintenance", func(t *testing.T) {
		text := strings.Replace(disconnected, "ocf:pacemaker:remote", "ocf:pacemaker:remote meta.is-managed=false", 1)
		scheduleBundle(t, "lost", text+stopped).checkAbsent(t, "p_promote")
	})
	t.Run("its container is unprobed on a node that is being connected", func(t *testing.T) {
		text := disconnected + "location l b far -INFINITY\n"
		scheduleBundle(t, "lost", text+stopped).checkOrder(t, "b-podman-1_monitor_0@far", "p_promote_0@b-0")
	})
	t.Run("its instance is known", func(t *testing.T) {
		w := scheduleBundle(t, "attr.maintenance=true", disconnected+containerOnRemote+stopped+"ran b-1 p stop")
		w.checkOrder(t, "b_promote_0@", "p_promote_0@b-0")
	})
}

func TestUnprobedDependentInGuestKeepsPrerequisiteRunning(t *testing.T) {
	const (
		config   = stoppingBase + "primitive p\norder o base p\nprimitive vm meta.remote-node=g"
		disabled = " meta.target-role=Stopped\n"
		failed   = runningGuest + "ran n1 g monitor interval=30s rc=1\n"
	)
	stopped := strings.Replace(runningGuest, `in_ccm="true"`, `in_ccm="false" unprobed="p"`, 1) + "ran n1 g stop\n"
	unprobed := strings.Replace(stopped, "ran n1 vm start\n", "", 1)
	for name, c := range map[string]struct{ n1, text, first string }{
		"the connection failed and the container stops": {"", disabled + failed, "vm_stop_0@n1"},
		"the connection failed and the container moves": {"attr.standby=true", "\n" + failed, "vm_stop_0@n1"},
		"the container stops":                           {"", disabled + stopped, "vm_stop_0@n1"},
		"the container moves":                           {"attr.standby=true", "\n" + stopped, "vm_stop_0@n1"},
		"the host died":                                 {"lost", "\n" + stopped, "stonith-n1-reboot@n1"},
		"the container is unprobed":                     {"", disabled + unprobed, "vm_monitor_0@n1"},
		"the host of an unprobed container died":        {"lost", "\n" + unprobed, "stonith-n1-reboot@n1"},
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, c.n1, config+c.text).checkOrder(t, c.first, "base_stop_0@n2")
		})
	}
}
