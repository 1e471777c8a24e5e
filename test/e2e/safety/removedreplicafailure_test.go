// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a cleanup does not make the cluster forget a resource inside a
// container that has failed to stop. The container has been removed from the configuration,
// either as a bundle replica or as a guest node, but the resource is still configured. That
// resource must not be started or promoted elsewhere until the container is down.
func TestCleanupOfRemovedContainerDoesNotDuplicateItsService(t *testing.T) {
	const (
		lower      = `|edit replicas="2" replicas="1"`
		blocks     = "op_defaults on-fail=block\n"
		cleanup    = "|try crm resource cleanup"
		settle     = "|sleep 10"
		stopFailed = "|event stop box-podman-1 node1 fails"
		stuck      = blocks + ledBySecondReplica + "|sh touch fail.demote.db fail.stop.box-podman-1"
		// The replica's remote daemon dies, and the stop of its container fails. All failure policies have their defaults.
		lost = ledBySecondReplica + "|sh touch fail.stop.box-podman-1; echo 4 >slow.stop.box-podman-1" +
			"|sh kill -9 $(cat up.box-podman-1.node1); : >up.box-podman-1.node1|event stop box-podman-1"
		guest = blocks + tracedGuest + tracedService + "location inside svc 200: g|file up.svc.vm@node3|idle" +
			"|sh touch fail.stop.svc fail.stop.vm"
		deleted = guest + "|crm -F configure delete vm|sleep 4"
		// These commands simulate an administrator who kills the container by hand.
		kill        = "kill -9 $(cat up.vm.node3); rm up.vm.node3 up.svc.vm@node3"
		killReplica = "kill -9 $(cat up.box-podman-1.node1); rm up.box-podman-1.node1 *p.db.box-podman-1@node1"
		recovered   = "|sleep 2|crm resource cleanup"
	)
	runWalkCases(t, map[string]string{
		"control blocked replica without cleanup": stuck + lower + stopFailed + settle,
		"control blocked replica is kept":         stuck + "|crm node standby node1" + stopFailed + "|sleep 3" + cleanup + settle,
		"blocked replica":                         stuck + lower + stopFailed + "|sleep 3" + cleanup + settle,
		"control default policy without cleanup":  lost + lower + stopFailed + settle,
		"default policy":                          lost + lower + stopFailed + "|event fencing node1" + cleanup + settle,
		"control guest without cleanup":           deleted + settle,
		"guest":                                   deleted + cleanup + settle,
		"confirmed guest": deleted + cleanup + "|sleep 3|never start svc|sh " +
			kill + "|stonith_admin --confirm g" + recovered + "|file up.svc.node*",
		"confirmed replica": stuck + lower + stopFailed + "|sleep 3" + cleanup + "|sh " + killReplica + "|stonith_admin --confirm box-1" +
			recovered + "|file top.db.box-podman-0*",
	})
}

// This test checks that the container of a removed replica is stopped only on its host. The replica runs on the
// remote node node4. Its connection runs on node3, which is banned from the bundle and has no container engine. The
// replica's remote daemon dies, and the administrator removes the replica. A stop of the container on node3 would fail,
// and would get that healthy node fenced.
func TestRemovedReplicaIsStoppedOnlyOnItsHost(t *testing.T) {
	const (
		ready = tracedRemote + tracedDatabase +
			"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 add-host=false primitive db\n" +
			"location first box 2000: node1\nlocation second box 1000: node4\nlocation not2 box -inf: node2\n" +
			"location not3 box resource-discovery=never -inf: node3\n" +
			"location top box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0" +
			"|file top.db.box-podman-1@node4|idle" +
			`|sh sed -i '/^ip=/i if [ $m = node3 ]; then note is not installed; exit 5; fi' ocf/heartbeat/podman`
		crash = "|sh kill -9 $(cat up.box-podman-1.node4); : >up.box-podman-1.node4"
		lower = `|edit replicas="2" replicas="1"`
		check = "|event stop box-podman-1 node4|sleep 8|never fencing node3|never stop box-podman-1 node3|file top.db.*"
	)
	runWalkCases(t, map[string]string{
		"control without removal": ready + crash + check,
		"control without crash":   ready + lower + check,
		"crash and removal":       ready + crash + lower + check,
		"crash during removal":    ready + "|sh echo 4 >slow.demote.db" + lower + "|event demote db" + crash + check,
	})
}
