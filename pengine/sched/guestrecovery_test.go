// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// replicaOn returns the history of a running replica of the bundle "web".
func replicaOn(number, host, holder string) string {
	return strings.NewReplacer("#", number, "HOST", host, "HOLDER", holder).Replace(
		`xml status <node_state id="web-#" uname="web-#" remote_node="true" in_ccm="true" absent="false"/>
xml web-# <transient_attributes id="t#"><instance_attributes id="i#"><nvpair id="v#" name="master-p" value="5"/></instance_attributes></transient_attributes>
ran HOST web-podman-# start provider=heartbeat type=podman
ran HOLDER web-# start type=remote container=web-podman-#
ran web-# p start
`)
}

const (
	webBundle      = "bundle web podman.image=i network.control-port=9999\n  primitive p\n"
	promotedBundle = `bundle web podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive p
defaults resource-stickiness=100
`
)

// This test checks that a lost guest node is fenced only by stopping its container, even if the guest hosts a
// bundle replica. The graph must not ask a fence device to fence the guest. No device can fence a guest node, so
// that request would fail forever.
func TestGuestFencingUsesNoFenceDevice(t *testing.T) {
	text := "primitive vm meta.remote-node=g\n" + webBundle + runningGuest + replicaOn("0", "g", "n1")
	for name, c := range map[string]struct{ text, want, other string }{
		"stonith-action=off": {"option stonith-action=off", "stonith-g-reboot@g", "stonith-g-off"},
		"the container cannot restart": {
			`xml vm-meta <nvpair id="role" name="target-role" value="Stopped"/>`, "stonith-g-off@g", "stonith-g-reboot",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleBundle(t, "lost", text+c.text)
			w.checkAbsent(t, c.other)
			w.checkOrder(t, "vm_stop_0@", c.want)
			w.checkOrder(t, c.want, "web-podman-0_start_0@n2")
		})
	}
}

// A bundle replica on a remote node is fenced by stopping its container, and that stop needs the connection to the
// remote node. The connection must therefore start without waiting for the replica's fencing.
func TestRemoteConnectionDoesNotWaitForReplicaFencing(t *testing.T) {
	for name, config := range map[string]string{
		"the connection requires fencing":   "defaults requires=fencing\n",
		"its prerequisite requires fencing": "primitive net\norder o net far\nran n1 net start\n",
	} {
		t.Run(name, func(t *testing.T) {
			text := "primitive far ocf:pacemaker:remote\n" + webBundle + runningRemote + config + replicaOn("0", "far", "n1")
			w := scheduleBundle(t, "lost", strings.Replace(text, `<lrm id="far"/>`, "", 1))
			w.checkOrder(t, "stonith-n1-reboot@n1", "far_start_0@n2")
			w.checkOrder(t, "far_start_0@n2", "web-podman-0_stop_0@far")
			w.checkOrder(t, "web-podman-0_stop_0@far", "stonith-web-0-reboot@web-0")
		})
	}
}

// This test checks that there is no deadlock if the fencing of a guest node needs a remote connection. The guest
// is fenced by stopping its VM. The resource "app", which runs on a remote node, has to stop before the VM does.
// The connection to the remote node must therefore start without waiting for the fencing of the guest.
func TestRemoteConnectionDoesNotWaitForGuestFencing(t *testing.T) {
	w := scheduleOnTwoNodes(t, "lost", `primitive far ocf:pacemaker:remote
primitive vm meta.remote-node=g
primitive net
primitive app
primitive inner
location l1 net n2 100
location l2 inner n2 100
order o1 net far
order o2 vm app
`+strings.Replace(runningRemote, `<lrm id="far"/>`, "", 1)+runningGuest+`ran n1 net start
ran g net monitor rc=7
ran g inner start
ran far app start`)
	w.checkOrder(t, "far_start_0@n2", "app_stop_0@far")
	w.checkOrder(t, "stonith-g-reboot@g", "inner_start_0@n2")
}

func TestUnfenceablePromotedReplicaBlocksPromotion(t *testing.T) {
	const (
		failed      = "ran n1 web-podman-1 monitor interval=60s rc=1\n"
		unreachable = "ran n1 web-1 monitor interval=30s rc=1\n"
		blocked     = "ran n1 web-1 stop\nran n1 web-podman-1 stop rc=1\n"
	)
	running := promotedBundle + replicaOn("0", "n2", "n2") + replicaOn("1", "n1", "n1") + "ran web-1 p promote\n"
	for name, c := range map[string]struct{ n1, text string }{
		"its stop is blocked":                        {"", "op-defaults on-fail=block\n" + blocked},
		"it failed with on-fail=block":               {"", "op-defaults on-fail=block\n" + failed},
		"it failed on a host in maintenance":         {"attr.maintenance=true", failed},
		"it is unreachable on a host in maintenance": {"attr.maintenance=true", unreachable},
	} {
		for _, requires := range []string{"fencing", "quorum"} {
			t.Run(name+" and it requires "+requires, func(t *testing.T) {
				scheduleBundle(t, c.n1, running+"defaults requires="+requires+"\n"+c.text).checkAbsent(t, "p_promote_0@web-0")
			})
		}
	}
}

// This test checks that the resource app, which needs a promoted instance of a clone or bundle, does not stop
// until the remote and guest nodes have been probed. The whole cluster was restarted in maintenance mode, and only
// the cluster nodes have been probed so far. The promoted instance might therefore be running on a remote or guest
// node.
func TestDependentKeepsRunningUntilPrerequisiteIsProbed(t *testing.T) {
	const (
		app        = "primitive app\nran n2 app start\nran n1 app monitor rc=7\n"
		clone      = "clone web meta.promotable=true\n  primitive p\nran n1 p start\nran n2 p start\n"
		ordered    = "order o web app first-action=promote then-action=start\n"
		containers = "ran n1 web-podman-0 start provider=heartbeat type=podman\nran n2 web-podman-1 start provider=heartbeat type=podman\n"
		remote     = "primitive far ocf:pacemaker:remote\n" + `xml nodes <node id="far" uname="far" type="remote"/>` + "\n"
		guest      = "primitive vm meta.remote-node=g\nran n1 vm start\n"
	)
	for name, c := range map[string]struct{ text, probe string }{
		"in a replica":     {promotedBundle + containers + ordered, "p:0_monitor_0@web-0"},
		"beside a replica": {promotedBundle + containers + "colocation k app web INFINITY with-rsc-role=Promoted\n", "p:1_monitor_0@web-1"},
		"on a remote node": {clone + remote + ordered, "p:2_monitor_0@far"},
		"in a guest":       {clone + guest + ordered, "p:2_monitor_0@g"},
	} {
		t.Run(name, func(t *testing.T) { scheduleBundle(t, "", app+c.text).checkOrder(t, c.probe, "app_stop_0@n2") })
	}
}

func TestDependentStopsImmediatelyAfterLossOfQuorumOrTicket(t *testing.T) {
	const text = webBundle + `primitive app
order o web app
ran n1 web-podman-0 start provider=heartbeat type=podman
ran n2 app start
`
	for name, cause := range map[string]string{"ticket": "ticket t app T\ngranted T false", "quorum": "quorum 0"} {
		w := scheduleBundle(t, "", text+cause)
		if _, stops := w["app_stop_0@n2"]; !stops || w.waits("app_stop_0@n2", "web-0_start_0@n1", map[string]bool{}) {
			t.Errorf("without its %s, app does not stop at once: %v", name, w)
		}
	}
}

func TestResourcesAreBlockedIfGuestCannotBeFenced(t *testing.T) {
	const (
		config = "primitive vm meta.remote-node=g meta.maintenance=true\nprimitive p\n"
		fenced = `xml status <node_state id="g" uname="g" remote_node="true" in_ccm="true" absent="false"/>` + "\n"
	)
	w := scheduleOnTwoNodes(t, "offline", config+fenced+"ran g p start")
	w.checkAbsent(t, "p_st")
}

func TestReplicaIPAddressIsNotProbedInsideReplica(t *testing.T) {
	text := strings.Replace(webBundle, "control-port=9999", "ip-range-start=192.0.2.1", 1) +
		`xml nodes <node id="web-0" uname="web-0" type="remote"/>` + "\n" +
		"ran n1 web-ip-192.0.2.1 start provider=heartbeat type=IPaddr2\n" + replicaOn("0", "n1", "n1")
	scheduleBundle(t, "", text).checkAbsent(t, "web-ip-192.0.2.1_monitor_0@web-0")
}

// This test checks that the cluster reconnects to a guest node, without restarting the guest, after the guest's
// former host was fenced. An administrator migrated the guest from n1 to n2 by hand. The guest's connection
// resource stayed on n1, and n1 was then fenced. The guest must be fenced only if its connection or its container
// has failed.
func TestGuestIsReconnectedAfterLossOfFormerHost(t *testing.T) {
	const text = `primitive vm meta.remote-node=g
primitive p
primitive app
order o p app
location inside p g 100
location outside app n2 100
xml status <node_state id="g" uname="g" remote_node="true" in_ccm="true" absent="false"><lrm id="g"><lrm_resources/></lrm></node_state>
ran n2 vm start
ran n2 g monitor rc=7 type=remote
ran g p start
`
	w := scheduleOnTwoNodes(t, "offline", text)
	w.checkAbsent(t, "vm_st")
	w.checkAbsent(t, "p_st")
	w.checkOrder(t, "g_start_0@n2", "app_start_0@n2")

	for name, lost := range map[string]string{
		"the attempt to connect has failed": strings.Replace(text, `<lrm id="g">`, `<lrm id="g" clean_disconnect="false">`, 1),
		"the connection has failed":         text + "ran n2 g start rc=1 type=remote\n",
		"the container has failed":          text + "ran n2 vm monitor interval=10s rc=1\n",
	} {
		t.Run(name, func(t *testing.T) {
			if w := scheduleOnTwoNodes(t, "offline", lost); w["vm_stop_0@n2"] == nil {
				t.Errorf("the guest is not fenced in %v", w)
			}
		})
	}
}
