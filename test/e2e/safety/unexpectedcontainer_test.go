// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that stopping a container on the wrong node does not count as fencing its guest node. The
// container runs on node3, and its probe fails on node1. With multiple-active=stop_unexpected, the cluster stops
// the container only on node1, so the guest node keeps running.
func TestStoppingContainerOnAnotherNodeDoesNotCountAsFencingTheGuest(t *testing.T) {
	const (
		policy  = "rsc_defaults multiple-active=stop_unexpected\n"
		probe   = "|sh touch fail.monitor.vm.node1|stop 1|start 1"
		settle  = "|event stop vm node1|sleep 6|never fencing node"
		service = tracedGuest + tracedService + "location far svc 200: g"
		// If any node has logged that the guest is down, check that the container has really
		// stopped on its host, node3.
		record = service + probe + settle + "|sh if grep 'a guest node is down' node?.log; then grep 'stop vm node3' events.log; fi"
		move   = service + "|sh echo 3 >slow.stop.vm" + probe + "|event stop vm node1 begins|crm resource move svc node2|sleep 5" + settle
		// In this script, the probe of a replica's container fails on node1. The promoted role then moves from
		// that replica to the replica on node2.
		bundle = tracedDatabase + databaseBundle + "location away box -inf: node1" +
			"|sh echo 3 >slow.stop.box-podman-0; touch fail.monitor.box-podman-0.node1|stop 1|start 1|event stop box-podman-0 node1 begins" +
			"|load location lead box role=Promoted 100: node2|file top.db.*@node2|idle"
		// In this script, node1 returns and the service moves back to it, because the service
		// prefers node1. At the same time, the container's probe fails on node1.
		failback = service + "\nlocation home svc 300: node1|stop 1|file up.svc.vm@node3|idle" +
			"|sh touch fail.monitor.vm.node1; echo 1 >slow.monitor.svc|start 1" + settle
	)
	cases := map[string]string{}
	for title, script := range map[string]string{"record": record, "move": move, "failback": failback, "bundle": bundle} {
		cases[title], cases["control "+title] = policy+script, script
	}
	runWalkCases(t, cases)
}

// This test checks that stopping a container on the wrong node does not count as fencing its guest node. After a
// refresh, the container's probe fails on the idle node1, so the cluster stops the container there. The probe on
// node3, where the container really runs, has not finished yet.
func TestStoppingContainerOnAnotherNodeIsHarmlessAfterRefresh(t *testing.T) {
	const (
		lag   = `|sh sed -i 's/^ip=/if [ -e lag.$a.$r.$m ]; then rm lag.$a.$r.$m; sleep 6; fi; &/' ocf/*/*`
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 meta remote-node=g remote-addr=127.0.0.15\n" +
			"location host vm 100: node3\n" + tracedService + "location far svc 200: g" + lag + "|sh touch lag.monitor.vm.node3"
		fails   = "|sh touch fail.monitor.vm.node1"
		refresh = "|crm resource refresh vm|sleep 2|crm resource move svc node2|sleep 9"
		bundle  = tracedDatabase + databaseBundle + lag + "|crm configure delete lead|idle|sh touch lag.monitor.box-podman-0.node3"
	)
	runWalkCases(t, map[string]string{
		"control": guest + refresh,
		"guest":   guest + fails + refresh,
		"bundle":  bundle + "|sh touch fail.monitor.box-podman-0.node1|crm resource refresh box|sleep 11",
	})
}

// This test checks that stopping a container on the wrong node does not count as proof that its guest node is
// down. The container runs on node3, which has lost its resource history in a stack restart and is slow to probe
// the container. Meanwhile, the container's probe fails on the idle node1, so the cluster stops the container
// there.
func TestStoppingContainerOnAnotherNodeIsHarmlessAfterStackRestart(t *testing.T) {
	const (
		lag   = `|sh sed -i 's/^ip=/if [ -e lag.$a.$r.$m ]; then rm lag.$a.$r.$m; sleep 12; fi; &/' ocf/*/*`
		guest = tracedGuest + tracedService + "location far svc 200: g|crm resource meta svc set resource-stickiness 900" +
			"|load location far svc 200: node2|idle" + lag + beginMaintenance
		slow   = "|sh touch lag.monitor.vm.node3"
		fails  = "|sh touch fail.monitor.vm.node1"
		resume = "|online|sleep 3|load property maintenance-mode=false|sleep 14"
		all    = "|stop 1|stop 2|stop 3"
		starts = "|start 1|start 2|start 3"
	)
	runWalkCases(t, map[string]string{
		"control":    guest + all + slow + starts + resume,
		"all stacks": guest + all + slow + fails + starts + resume,
		"two stacks": guest + "|stop 3" + slow + "|start 3|online|stop 1" + fails + "|start 1" + resume,
	})
}

// This test checks that a service does not move out of a guest node whose container has failed with on-fail=block.
// The cluster is not allowed to stop the container, so the guest might still be running. The service must not
// start elsewhere until the container's failure has been cleaned up.
func TestServiceDoesNotLeaveGuestWhoseContainerIsBlocked(t *testing.T) {
	const (
		guest = "primitive vm ocf:test:traced params guest=127.0.0.15 meta remote-node=g remote-addr=127.0.0.15 " +
			"op monitor interval=1s on-fail=block\nlocation host vm 100: node3\n" + tracedService + "location far svc 200: g"
		fails  = `|sh touch broken; sed -i 's/^ip=/if [ -e broken -a $a.$r = monitor.vm ]; then exit 1; fi; &/' ocf/*/*|sleep 8|never start svc`
		status = "|sh QUORATE_ROOT=$PWD/node2 quorate crm_mon -1 >status; grep 'Recovery Blocked' status"
		repair = "|sh rm broken|crm resource cleanup vm|idle|crm resource move svc node2|file up.svc.node2"
	)
	runWalkCases(t, map[string]string{"monitor fails": guest + fails + status + repair})
}
