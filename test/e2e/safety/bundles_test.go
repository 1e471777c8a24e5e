// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
)

// In the tests in this file, a stand-in for the podman agent starts a real remote daemon for each replica of a bundle.

const (
	// serviceBundle runs the service in the bundle "box" on node3.
	serviceBundle = "bundle box podman image=i network ip-range-start=127.0.0.21 primitive svc\nlocation host box 100: node3\n"
	// twoReplicas is a bundle of two instances of tracedDatabase, one of which is promoted.
	twoReplicas = tracedDatabase +
		"bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 add-host=false primitive db\n"
	// secondReplicaLeads is like twoReplicas, but the replica box-1 runs on node1 and is promoted.
	secondReplicaLeads = twoReplicas + "location first box 200: node3\nlocation second box 100: node1\n" +
		"location top box role=Promoted 100: node1|file top.db.box-podman-1@node1|idle"

	removeReplica = `|edit replicas="2" replicas="1"|idle`
	unmanageBox   = "|crm resource unmanage box|idle"
	manageBox     = "|crm resource manage box"
	firstLeads    = "|file top.db.box-podman-0@*|sleep 3"
)

// This test checks that a service does not run twice after it has been put into a bundle in maintenance mode. The
// original copy is then still running directly on the host, and the cluster must keep track of it after a refresh.
func TestMovingAServiceIntoABundleIsSafe(t *testing.T) {
	runScript(t, tracedService+beginMaintenance+"|load "+serviceBundle+refreshAll+endMaintenance)
}

// This test checks that a service does not run twice after its bundle has been renamed and refreshed in maintenance
// mode. The service must not start in the new container while it still runs in the old container.
func TestRenamingBundleDoesNotStartSecondCopy(t *testing.T) {
	runScript(t, tracedService+serviceBundle+"|sh echo 6 >slow.stop.box-podman-0"+beginMaintenance+
		`|edit "box" "crate" 127.0.0.21 127.0.0.31`+refreshAll+endMaintenance)
}

// This test checks that a replica still counts as promoted after it has been removed from its bundle and its history
// has been erased. The replica's host is in maintenance, so the replica keeps running, and the cluster must not promote
// another replica until the host has been lost and fenced.
func TestRemovedReplicaBlocksPromotionDuringMaintenance(t *testing.T) {
	runScript(t, secondReplicaLeads+"|crm node maintenance node1|idle"+removeReplica+refreshAll+"|sleep 4"+
		"|off 1|event fenced node1|file top.db.box-podman-0*")
}

// This test checks that a bundle's remaining replica is promoted only after the promoted replica, which has been removed
// from the configuration, has stopped. The bundle is unmanaged during the removal, and the stack on the removed
// replica's host restarts before the bundle is managed again.
func TestRemovingThePromotedReplicaOfAnUnmanagedBundleIsSafe(t *testing.T) {
	runScript(t, secondReplicaLeads+unmanageBox+removeReplica+"|sh echo 5 >slow.stop.box-podman-1|stop 1|start 1|sleep 8"+
		manageBox+firstLeads+"|idle|sh ! ls up.box-podman-1.*|never fencing")
}

// This test checks that no other replica of a bundle is promoted while a removed replica might still be promoted. While
// the bundle is unmanaged, an administrator removes the promoted replica and stops the stack on that replica's host.
func TestRemovedReplicaIsNotForgottenAfterItsHostLeaves(t *testing.T) {
	runScript(t, secondReplicaLeads+unmanageBox+removeReplica+"|stop 1|sleep 3"+manageBox+"|sleep 14")
}

// This test checks that the cluster keeps track of a replica that has been removed from the configuration but is still
// promoted on a remote node. The cluster node that runs the connection to the remote node loses power.
func TestPromotionWaitsUntilRemovedReplicaOnRemoteNodeStops(t *testing.T) {
	runScript(t, tracedRemote+twoReplicas+"location first box 2000: node1\nlocation second box 1000: node4\n"+
		"location not2 box -inf: node2\nlocation not3 box -inf: node3\n"+
		"location top box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0"+
		"|file top.db.box-podman-1@node4|idle|sh echo 5 >slow.stop.box-podman-1"+
		unmanageBox+removeReplica+"|off 3|event fenced node3|sleep 6"+manageBox+firstLeads)
}

// This test checks that a bundle has at most one promoted replica during a fencing, and exactly one afterward. The
// fenced node is either the remote node that hosts the promoted replica, or the cluster node that runs its connection.
func TestRemoteBundleIsNotPromotedTwiceDuringFencing(t *testing.T) {
	t.Parallel()
	const config = tracedRemote + twoReplicas + "location far box 500: node4\nlocation near box 400: node2\n" +
		"location lead box role=Promoted 100: node4|file top.db.*@node4|idle"
	runScripts(t, map[string]string{
		"host unreachable": config + "|drop ip daddr 127.0.0.14|event fenced node4|file top.db.*@node[123]",
		"holder isolated":  config + "|isolate|event fenced node3|sleep 6|file top.db.*|never fencing node4",
	})
}

// This test checks that a resource that is ordered after a bundle waits for the service in the bundle, even if the
// bundle's container fails to start once, and then starts on another host.
func TestDependentWaitsForBundleAfterContainerFailsToStart(t *testing.T) {
	runScript(t, tracedService+serviceBundle+"primitive app ocf:test:traced params needs=up.svc op monitor interval=2s\n"+
		"location apphome app rule -inf: #kind ne cluster\norder o Mandatory: box app"+
		"|crm resource stop box|idle|sh touch fail.start.box-podman-0|crm resource start box"+
		"|event start app|file up.svc.*|idle|file up.app.*")
}

// This test removes the promoted instance of a unique clone by lowering clone-max, and makes the stop of that instance
// fail. The fail count of a removed instance gets cleared, and that must not hide the failure.
func TestClusterReactsIfSurplusCloneInstanceFailsToStop(t *testing.T) {
	const (
		config = tracedDatabase + "clone dbs db meta promotable=true clone-max=2 globally-unique=true\n" +
			"location lead dbs role=Promoted 1000: node2\nlocation deputy dbs role=Promoted 10: node1\n" +
			"location first dbs 300: node1\nlocation second dbs 50: node2\nlocation never dbs -inf: node3|file top.db.node2"
		// The agent ignores instance numbers, so make its monitor report each instance only on its own node.
		tellApart = `|sh for at in db:0.node2 db:1.node1; do ` +
			`sed -i "2a case \$1.\$OCF_RESOURCE_INSTANCE.\${QUORATE_ROOT##*/} in monitor.$at) exit 7;; esac" ocf/test/traced; done`
	)
	runScript(t, config+tellApart+"|sh touch fail.stop.db|crm resource meta dbs set clone-max 1"+
		"|event fenced node2|file top.db.node1")
}
