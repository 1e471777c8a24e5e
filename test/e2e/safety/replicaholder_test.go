// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// promotedOnRemote is a bundle whose promoted replica runs on the remote node. The other replica runs on node2.
const promotedOnRemote = tracedRemote + tracedDatabase +
	"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 primitive db\n" +
	"location far box 500: node4\nlocation near box 400: node2\nlocation lead box role=Promoted 100: node4\n" +
	"|file top.db.*@node4|idle"

// The node that holds a replica's connection dies while the replica's container cannot be stopped. The replica keeps
// running, so no other replica may be promoted.
func TestReplicaOnRemoteNodeIsNotFencedWithoutItsContainer(t *testing.T) {
	const loss = "|off 3|event fenced node3|sleep 8|never fencing node4"
	runWalkCases(t, map[string]string{
		"control":               promotedOnRemote + loss,
		"node in maintenance":   promotedOnRemote + "|crm node maintenance node4|idle" + loss,
		"unmanaged connection":  promotedOnRemote + "|crm resource unmanage node4|idle" + loss,
		"holder in maintenance": promotedOnRemote + "|crm node maintenance node3|idle" + loss,
	})
}

// A remote node that hosts a promoted replica, or the holder of its connection, has to be fenced.
func TestReplicaOnRemoteNodeIsPromotedOnceThroughFencing(t *testing.T) {
	const other = "|load primitive other ocf:test:traced\nlocation pin other 100: "
	const failedStop = "|idle|sh touch fail.stop.other|crm resource stop other"
	runWalkCases(t, map[string]string{
		"host unreachable": promotedOnRemote + "|drop ip daddr 127.0.0.14|event fenced node4|file top.db.*@node[123]",
		"stop on host":     promotedOnRemote + other + "node4" + failedStop + "|event fenced node4|file top.db.*@node[123]",
		"stop on holder":   promotedOnRemote + other + "node3" + failedStop + "|event fenced node3|sleep 6|file top.db.*|never fencing node4",
		"holder isolated":  promotedOnRemote + "|isolate|event fenced node3|sleep 6|file top.db.*|never fencing node4",
	})
}

// The container of a replica is unmanaged, and the holder of the replica's connection dies. The container keeps
// running, so the replica must not count as fenced, whichever replica the scheduler wants to promote.
func TestReplicaInMaintenanceIsNotFencedWithItsHolder(t *testing.T) {
	const (
		maintenance = "|crm node maintenance node4|idle"
		unbiased    = promotedOnRemote + "|crm configure delete lead|idle"
		loss        = "|off 3|event fenced node3|sleep 8"
		// The replica may be recorded as down only if its container has stopped.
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
