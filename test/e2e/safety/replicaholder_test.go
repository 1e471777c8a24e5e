// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// promotedOnRemote is a bundle whose promoted replica runs on the remote node. The other replica runs on node2.
const promotedOnRemote = tracedRemote + tracedDatabase +
	"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
	"location far box 500: node4\nlocation near box 400: node2\nlocation lead box role=Promoted 100: node4\n" +
	"|file top.db.*@node4|idle"

// This test checks that no other replica is promoted while the promoted replica keeps running on a remote node.
// The cluster node that runs the replica's connection dies, and the cluster is not allowed to stop the replica's
// container.
func TestRemoteReplicaStaysPromotedAfterClusterNodeDies(t *testing.T) {
	const loss = "|off 3|event fenced node3|sleep 8|never fencing node4"
	runWalkCases(t, map[string]string{
		"control":               promotedOnRemote + loss,
		"node in maintenance":   promotedOnRemote + "|crm node maintenance node4|idle" + loss,
		"unmanaged connection":  promotedOnRemote + "|crm resource unmanage node4|idle" + loss,
		"holder in maintenance": promotedOnRemote + "|crm node maintenance node3|idle" + loss,
	})
}

// This test checks that a bundle has at most one promoted replica during a fencing, and exactly one after the fencing.
// The fenced node is either the remote node that hosts the promoted replica, or the cluster node that runs the
// connection to that remote node.
func TestRemoteBundleIsNotPromotedTwiceDuringFencing(t *testing.T) {
	const other = "|load primitive other ocf:test:traced\nlocation pin other 100: "
	const failedStop = "|idle|sh touch fail.stop.other|crm resource stop other"
	runWalkCases(t, map[string]string{
		"host unreachable": promotedOnRemote + "|drop ip daddr 127.0.0.14|event fenced node4|file top.db.*@node[123]",
		"stop on host":     promotedOnRemote + other + "node4" + failedStop + "|event fenced node4|file top.db.*@node[123]",
		"stop on holder":   promotedOnRemote + other + "node3" + failedStop + "|event fenced node3|sleep 6|file top.db.*|never fencing node4",
		"holder isolated":  promotedOnRemote + "|isolate|event fenced node3|sleep 6|file top.db.*|never fencing node4",
	})
}

// This test checks that a replica does not count as fenced while its unmanaged container keeps running. The
// cluster node that runs the replica's connection dies. The result must not depend on which replica the scheduler
// prefers to promote.
func TestBundleReplicaDoesNotCountAsFencedWhileItsContainerRuns(t *testing.T) {
	const (
		maintenance = "|crm node maintenance node4|idle"
		unbiased    = promotedOnRemote + "|crm configure delete lead|idle"
		loss        = "|off 3|event fenced node3|sleep 8"
		// If any node has logged that the replica's guest node is down, check that the
		// replica's container has really stopped.
		honest = "|sh if grep 'a guest node is down' node?.log; then grep 'stop box-podman-. node4' events.log; fi"
		move   = "|off 3|event fencing node3|load location lead box role=Promoted 100: node2|event fenced node3|sleep 8"
	)
	runWalkCases(t, map[string]string{
		"control":  unbiased + loss + honest,
		"unbiased": unbiased + maintenance + loss + honest,
		"move":     promotedOnRemote + maintenance + move,
		"migrated": movableGuest("allow-migrate=true") + "|crm resource unmanage vm|idle|sh mv up.vm.node3 up.vm.node1" +
			"|crm resource refresh vm|load location away vm 500: node1|idle" + losesHost("3") +
			"|event fencing node3|crm resource move svc node2|event fenced node3|sleep 4|crm resource manage vm|sleep 6",
	})
}
