// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// Parts of the CIBs in this file.
const (
	// The connection to the remote node cannot start, because its prerequisite is disabled.
	blockedConnection = "primitive vpn meta.target-role=Stopped\nprimitive far ocf:pacemaker:remote\norder ov vpn far\n"
	knownRemote       = `xml nodes <node id="far" uname="far" type="remote"/>` + "\n"
	failedGuest       = runningGuest + "ran n1 g monitor interval=30s rc=1\n"
	preferringN2      = "primitive p\nlocation l p n2 100\n"
)

var remoteWithHistory = strings.Replace(runningRemote, `<lrm id="far"/>`, `<lrm id="far"><lrm_resources/></lrm>`, 1)

// This test checks that no instance is promoted while the promoted instance is on a remote node whose connection
// cannot start. The instance on the remote node would have to be demoted first.
func TestBlockedRemoteConnectionDelaysPromotion(t *testing.T) {
	text := blockedConnection + remoteWithHistory + promotableClone + "ran n2 p start\nran far p promote"
	scheduleOnTwoNodes(t, "lost", text).checkAbsent(t, "p_promote")
}

func TestUnprobedResourceWaitsForUnreachableNode(t *testing.T) {
	for name, c := range map[string]struct{ n1, text string }{
		"the connection cannot start": {"lost", blockedConnection + runningRemote},
		"the status section is lost":  {"", blockedConnection + knownRemote},
		"the connection is blocked": {"", "primitive far ocf:pacemaker:remote op.monitor=30s,on-fail=block\n" + runningRemote +
			"ran n1 far monitor interval=30s rc=1\n"},
		"the container cannot stop": {"attr.standby=true", "primitive vm meta.remote-node=g\n" + failedGuest +
			"primitive d " + blocksOnFailedStop + "\nran n2 d stop rc=1\norder od vm d\n"},
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, c.n1, c.text+preferringN2).checkAbsent(t, "p_start")
			scheduleOnTwoNodes(t, c.n1, c.text+promotableClone+"ran n2 p start").checkAbsent(t, "p_promote")
		})
	}
}

func TestUnprobedResourceStartsOnlyAfterAFailedGuestHasStopped(t *testing.T) {
	const text = "primitive vpn meta.target-role=Stopped\nprimitive vm meta.remote-node=g\norder ov vpn vm\n" + failedGuest
	scheduleOnTwoNodes(t, "", text+preferringN2).checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
}

func TestUnaffectedResourcesStartWhileConnectionIsBlocked(t *testing.T) {
	for name, text := range map[string]string{
		"the node was never connected":           preferringN2,
		"the resource is known to be stopped":    preferringN2 + remoteWithHistory + "ran n1 far stop\nran far p stop",
		"the resource is banned from the node":   preferringN2 + knownRemote + "location ban p far -INFINITY",
		"the connection needs the resource":      preferringN2 + runningRemote + "ran n1 far stop\norder op p far",
		"the clone has an instance for the node": knownRemote + "clone c\n  primitive p",
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", blockedConnection+text)
			for action := range w {
				if strings.HasPrefix(action, "p") && strings.HasSuffix(action, "_start_0@n2") && !w.waits(action, "", map[string]bool{}) {
					return
				}
			}
			t.Errorf("p does not start in %v", w)
		})
	}
}

func TestPlainContainerStartsOnlyAfterAnUnreachableGuestHasStopped(t *testing.T) {
	const text = "bundle b podman.image=i\nlocation l b n2 100\n" + failedGuest + "primitive vm meta.remote-node=g "
	scheduleOnTwoNodes(t, "", text+"meta.target-role=Stopped").checkOrder(t, "vm_stop_0@n1", "b-podman-0_start_0@n2")
	scheduleOnTwoNodes(t, "", text+"meta.is-managed=false\nran n1 g stop").checkAbsent(t, "b-podman-0_start")
}

func TestGuestCountsAsDownOnlyAfterHostIsFenced(t *testing.T) {
	const text = stoppingBase + "primitive p\norder o base p\n" + runningGuest + "ran g p start\nprimitive vm meta.remote-node=g "
	t.Run("the container requires only quorum", func(t *testing.T) {
		scheduleOnTwoNodes(t, "lost", text+"meta.requires=quorum").checkOrder(t, "stonith-n1-reboot@n1", "base_stop_0@n2")
	})
	t.Run("the target of the container's migration is lost", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+"meta.allow-migrate=true\nnode n3 lost\nran n3 vm monitor rc=7\n"+
			"ran n1 vm migrate_to migrate_source=n1 migrate_target=n3")
		w.checkOrder(t, "stonith-n3-reboot@n3", "base_stop_0@n2")
	})
}

func TestPrerequisiteOfPossiblyActiveResourceKeepsRunning(t *testing.T) {
	const text = stoppingBase + "clone c meta.clone-max=1\n  primitive p\nlocation l c n2 100\norder o base c\n"
	t.Run("the status of a remote node is lost", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+"primitive far ocf:pacemaker:remote\nlocation lf far n1 100\n"+knownRemote)
		w.checkOrder(t, "p:0_monitor_0@far", "base_stop_0@n2")
	})
	t.Run("the status of a guest node is lost", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+"primitive vm meta.remote-node=g\nlocation lv vm n1 100\nran n1 vm start")
		w.checkOrder(t, "p:0_monitor_0@g", "base_stop_0@n2")
	})
	t.Run("the connection cannot start", func(t *testing.T) {
		scheduleOnTwoNodes(t, "lost", text+blockedConnection+runningRemote).checkAbsent(t, "base_stop")
	})
	t.Run("the container is blocked", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", text+"primitive vm meta.remote-node=g op.monitor=10s,on-fail=block\n"+runningGuest+
			"ran n1 vm monitor interval=10s rc=1")
		w.checkAbsent(t, "base_stop")
	})
}
