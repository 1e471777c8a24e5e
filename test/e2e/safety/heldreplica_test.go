// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// These constants are steps for the test scripts in this file.
const (
	unmanageBox = "|crm resource unmanage box|idle"
	manageBox   = "|crm resource manage box"
	firstLeads  = "|file top.db.box-podman-0@*|sleep 3"
)

// This test checks that a bundle's remaining replica is promoted safely after the promoted
// replica has been removed from the configuration. The bundle is unmanaged during the removal,
// so the removed replica keeps running. Before the bundle is managed again, each case applies
// a different disturbance, such as a refresh or the loss of the replica's host.
func TestRemovingThePromotedReplicaOfAnUnmanagedBundleIsSafe(t *testing.T) {
	const held = tracedDatabase + secondReplicaLeads + awaitSecondReplica + unmanageBox + removeReplica +
		"|sh echo 5 >slow.stop.box-podman-1"
	const gone = manageBox + firstLeads + "|idle|sh ! ls up.box-podman-1.*"
	runNestedCases(t, map[string]string{
		"control":         held + gone,
		"host dies":       held + "|off 1|event fenced node1|sleep 2" + gone,
		"refresh":         held + refreshAll + gone,
		"stack restarts":  held + "|stop 1|start 1|sleep 8" + gone + "|never fencing",
		"connection dies": held + "|sh kill -9 $(cat up.box-podman-1.node1); : >up.box-podman-1.node1|sleep 6" + gone,
	})
}

// This test checks that the cluster keeps track of a bundle replica that has been removed from
// the configuration but still runs on a remote node. The test powers off the cluster node that
// runs the connection to the remote node. The replica is still promoted, so no other replica
// may be promoted until the removed one has stopped.
func TestPromotionWaitsUntilRemovedReplicaOnRemoteNodeStops(t *testing.T) {
	const (
		ready = tracedRemote + tracedDatabase +
			"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 add-host=false primitive db\n" +
			"location first box 2000: node1\nlocation second box 1000: node4\nlocation not2 box -inf: node2\nlocation not3 box -inf: node3\n" +
			"location top box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0" +
			"|file top.db.box-podman-1@node4|idle|sh echo 5 >slow.stop.box-podman-1"
		lost = "|off 3|event fenced node3|sleep 6"
	)
	runNestedCases(t, map[string]string{
		"control without loss":    ready + unmanageBox + removeReplica + manageBox + firstLeads,
		"control without removal": ready + unmanageBox + lost + manageBox + "|sleep 12",
		"unmanaged":               ready + unmanageBox + removeReplica + lost + manageBox + firstLeads,
		"maintenance mode":        ready + beginMaintenance + removeReplica + "|off 3|sleep 8" + endMaintenance + firstLeads,
		"managed":                 ready + `|sh echo 20 >slow.demote.db|edit replicas="2" replicas="1"|event demote db` + lost + firstLeads,
	})
}

// This test removes a clone instance by lowering clone-max, and makes the stop or demotion of that instance fail. The
// cluster must react to the failure. The fail count of a removed instance gets cleared, and that must not hide the
// failure.
func TestClusterReactsIfSurplusCloneInstanceFailsToStopOrDemote(t *testing.T) {
	const (
		ready  = "|file top.db.node2" + tellInstancesApart
		remove = "|crm resource meta dbs set clone-max 1"
		blocks = "primitive db ocf:test:traced params many=1 op monitor interval=3s op monitor interval=2s role=Promoted " +
			"op demote interval=0 on-fail=block\n"
	)
	blocking := blocks + uniquePair[len(tracedDatabase):] + ready + "|sh touch fail.demote.db"
	runNestedCases(t, map[string]string{
		"demotion":         uniquePair + ready + "|sh touch fail.demote.db" + remove + "|file top.db.node1|idle|never fencing",
		"stop":             uniquePair + ready + "|sh touch fail.stop.db" + remove + "|event fenced node2|file top.db.node1",
		"blocked demotion": blocking + remove + "|event demote db node2 fails|sleep 8",
	})
}

// This test checks that no other replica of a bundle is promoted while a removed replica might
// still be promoted. While the bundle is unmanaged, an administrator removes the promoted
// replica and stops the cluster stack on that replica's host. The bundle is then managed
// again. In the control case, the replica is not removed.
func TestRemovedReplicaIsNotForgottenAfterItsHostLeaves(t *testing.T) {
	const (
		held    = tracedDatabase + secondReplicaLeads + awaitSecondReplica + unmanageBox
		stopped = "|stop 1|sleep 3" + manageBox + "|sleep 14"
	)
	runNestedCases(t, map[string]string{"control": held + stopped, "removed": held + removeReplica + stopped})
}

// This test checks that a deleted primitive is stopped even if it is named like one of a bundle's implicit resources.
// The primitive is named "box-ip-db", and must not be mistaken for an IP address of the unmanaged bundle "box".
func TestDeletedPrimitiveIsNotMistakenForBundleMember(t *testing.T) {
	script := func(id string) string {
		return tracedService + serviceBundle + "primitive " + id + " ocf:test:traced|file up." + id + ".*" + unmanageBox +
			"|crm_resource -D -t primitive -r " + id + "|idle|sleep 3|sh ! ls up." + id + ".*"
	}
	runNestedCases(t, map[string]string{"control": script("box-ip-web"), "namesake": script("box-ip-db")})
}
