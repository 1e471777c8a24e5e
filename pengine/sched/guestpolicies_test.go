// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// serviceLeavingGuest is a CIB fragment in which the resource p runs on the guest node g but prefers n2. The guest
// runs on n1.
const serviceLeavingGuest = `primitive p
location l p n2 100
location lv vm n1 100
ran n1 p monitor rc=7
ran n2 p monitor rc=7
ran g p start
`

// This test checks that a guest node counts as fenced only once its container has stopped on n1, where the
// container is actually running. A probe of the container has failed on n2, so the container appears to be active
// on n2 too. Under every multiple-active policy, stopping the container on n2 must not count as fencing the guest.
func TestGuestCountsAsFencedOnlyWhenItsContainerStopsOnTheRealHost(t *testing.T) {
	plan := func(policy string) string {
		return runningGuest + "primitive vm meta.remote-node=g meta.multiple-active=" + policy + "\n" +
			serviceLeavingGuest + "ran n2 vm monitor rc=1\n"
	}
	for _, policy := range []string{"stop_start", "stop_only", "stop_unexpected"} {
		t.Run(policy, func(t *testing.T) {
			scheduleOnTwoNodes(t, "", plan(policy)).checkOrder(t, "vm_stop_0@n1", "p_start_0@n2")
		})
	}
	t.Run("block", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, "", plan("block"))
		w.checkNeverRuns(t, "p_start")
		w.checkNeverRuns(t, "stonith")
	})
}

// This test checks that the resource p is blocked after it has failed to stop on a guest node. The failure
// requires the guest to be fenced, which is impossible while the guest's container is unmanaged.
func TestFailedStopInUnmanagedGuestBlocksResource(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", runningGuest+"primitive vm meta.remote-node=g meta.maintenance=true\n"+
		serviceLeavingGuest+"ran g p stop rc=1\n")
	w.checkNeverRuns(t, "p_stop")
	w.checkNeverRuns(t, "p_start")
}

// This test checks that the resources on a guest node do not count as stopped or demoted if the guest's container
// cannot be stopped. The guest keeps running in that case.
func TestGuestResourcesStayActiveIfContainerCannotStop(t *testing.T) {
	const failure = "ran n1 vm monitor interval=10s rc=1\n"
	for cause, container := range map[string]string{
		"a monitor with on-fail=block": "primitive vm meta.remote-node=g op.monitor=10s,on-fail=block\n" + failure,
		"a stop with on-fail=block":    "primitive vm meta.remote-node=g op.stop=0s,on-fail=block\nran n1 vm stop rc=1\n",
		"a stop without fencing":       "option stonith-enabled=false\nprimitive vm meta.remote-node=g\nran n1 vm stop rc=1\n",
		"a blocked dependent": "primitive vm meta.remote-node=g op.monitor=10s\n" + failure +
			"primitive d op.stop=0s,on-fail=block\norder od vm d\nran n1 d start\nran n1 d stop rc=1\n",
	} {
		t.Run(cause, func(t *testing.T) {
			guest := runningGuest + container
			scheduleOnTwoNodes(t, "", guest+serviceLeavingGuest).checkNeverRuns(t, "p_start")
			scheduleOnTwoNodes(t, "", guest+serviceLeavingGuest+stoppingBase+"order o base p\n").checkNeverRuns(t, "base_stop")
			promoted := promotableClone + "ran g p start\nran g p promote\nran n2 p start\nran n1 p start\n"
			scheduleOnTwoNodes(t, "", guest+promoted).checkNeverRuns(t, "p_promote")
		})
	}
}

func TestReplicaStaysPromotedIfContainerCannotStop(t *testing.T) {
	text := "option stonith-enabled=false\n" + `bundle b podman.image=i podman.replicas=2 podman.promoted-max=1 network.control-port=9999
  primitive p
` + runningReplicas + "ran b-1 p promote\n"
	scheduleOnTwoNodes(t, "", text+"ran n1 b-podman-1 monitor interval=60s rc=1").checkOrder(t, "b-podman-1_stop_0@n1", "p_promote_0@b-0")

	w := scheduleOnTwoNodes(t, "", text+"ran n1 b-podman-1 stop rc=1")
	w.checkNeverRuns(t, "p_promote")
	w.checkNeverRuns(t, "p_start_0@b-1")
}

// This test checks that the resource p does not start if its unmanaged prerequisite was running on a guest node
// that has failed. Recovery restarts the guest, and the prerequisite goes down with the guest. The prerequisite
// then stays down, because the cluster never starts an unmanaged resource.
func TestDependentDoesNotStartIfUnmanagedPrerequisiteWasOnAFailedGuest(t *testing.T) {
	const guest = runningGuest + "primitive vm meta.remote-node=g op.monitor=10s\nran n1 vm monitor interval=10s rc=1\n"
	for _, prerequisite := range []string{
		"primitive a meta.maintenance=true",
		"primitive a meta.is-managed=false",
		"group a meta.is-managed=false\n  primitive member",
		"clone a meta.is-managed=false meta.clone-max=1\n  primitive member",
	} {
		id := map[bool]string{false: "a", true: "member"}[strings.Contains(prerequisite, "member")]
		history := strings.ReplaceAll("\nran n1 X monitor rc=7\nran n2 X monitor rc=7\nran g X start\n", "X", id)
		for _, constraint := range []string{"order o a p", "colocation c p a INFINITY"} {
			t.Run(prerequisite+" "+constraint, func(t *testing.T) {
				w := scheduleOnTwoNodes(t, "", guest+prerequisite+history+serviceLeavingGuest+constraint)
				w.checkNeverRuns(t, "p_start")
				w.checkOrder(t, "vm_stop_0@n1", "g_start_0@n1")
			})
		}
	}
}

// checkNeverRuns checks that no action whose name has the given prefix can run. Each such action must be absent
// from the graph, or must wait for an action that is absent.
func (w waitingGraph) checkNeverRuns(t *testing.T, prefix string) {
	t.Helper()
	for name := range w {
		if strings.HasPrefix(name, prefix) && !w.waits(name, "", map[string]bool{}) {
			t.Errorf("%s can run in %q", name, w)
		}
	}
}
