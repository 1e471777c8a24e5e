// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// uniquePair is a globally unique clone whose second instance is promoted on node2. The first instance runs on node1.
const uniquePair = tracedDatabase + "clone dbs db meta promotable=true clone-max=2 globally-unique=true\n" +
	"location lead dbs role=Promoted 1000: node2\nlocation deputy dbs role=Promoted 10: node1\n" +
	"location first dbs 300: node1\nlocation second dbs 50: node2\nlocation never dbs -inf: node3\n"

// tellInstancesApart is a script step that edits the agent's monitor action. Afterward, the
// monitor reports instance 0 of uniquePair as stopped on node2, and instance 1 as stopped on
// node1.
const tellInstancesApart = `|sh for at in db:0.node2 db:1.node1; do ` +
	`sed -i "2a case \$1.\$OCF_RESOURCE_INSTANCE.\${QUORATE_ROOT##*/} in monitor.$at) exit 7;; esac" ocf/test/traced; done`

// This test checks that the cluster keeps track of a removed clone instance while that
// instance cannot be stopped. An administrator removes the promoted instance by lowering
// clone-max. A dependent resource fails to stop and has on-fail=block, so the instance has to
// keep running. No other instance may be promoted during that time. In the control case, the
// promoted instance is banned instead of removed.
func TestLoweringCloneMaxCausesNoSecondPromotionWhileStopIsBlocked(t *testing.T) {
	const (
		blocked = uniquePair + "primitive app ocf:test:traced op stop interval=0 on-fail=block\n" +
			"order o Mandatory: dbs:promote app:start\nlocation home app 100: node2" +
			"|file top.db.node2|file up.app.node2" + tellInstancesApart + "|sh touch fail.stop.app"
		recovered = "|event stop app node2 fails|sleep 6|crm resource stop app|sh rm up.app.*|crm resource cleanup app|sleep 6" +
			"|sh ! ls up.db.node2"
	)
	runNestedCases(t, map[string]string{
		"control": blocked + "|crm resource ban dbs node2" + recovered,
		"removed": blocked + "|crm resource meta dbs set clone-max 1" + recovered,
	})
}

// This test checks that the cluster keeps track of a removed clone instance whose stop is
// blocked by an unmanaged resource. Each instance is a group of two members. An administrator
// makes the second member unmanaged, and then lowers clone-max. The first member cannot stop
// before the second, so it keeps running. It must stop once the second member is managed
// again.
func TestSurplusInstanceOfClonedGroupStopsOnceItIsManagedAgain(t *testing.T) {
	const (
		held = tracedDatabase + "primitive tail ocf:test:traced params many=1\ngroup both db tail\n" +
			"clone dbs both meta clone-max=2 globally-unique=true\n" +
			"location first dbs 300: node1\nlocation second dbs 50: node2\nlocation never dbs -inf: node3" +
			"|file up.tail.node2" + tellInstancesApart + "|crm_resource -r tail --meta -p is-managed -v false|idle"
		released = "|sleep 4|crm_resource -r tail --meta -p is-managed -v true|sleep 6|sh ! ls up.db.node2"
	)
	runNestedCases(t, map[string]string{
		"control": held + "|crm resource ban dbs node2" + released,
		"removed": held + "|crm resource meta dbs set clone-max 1" + released,
	})
}

// This test checks that a refresh does not make the cluster lose track of a removed clone
// instance that is still running. An administrator lowers clone-max while the instance is not
// managed, and then refreshes the clone. Once the instance is managed again, it must stop. No
// other instance may be promoted before that stop.
func TestSurplusInstanceOfUniqueCloneStopsEvenAfterARefresh(t *testing.T) {
	const (
		ready   = uniquePair + "|file top.db.node2" + tellInstancesApart
		remove  = "|crm resource meta dbs set clone-max 1|idle"
		refresh = "|crm resource refresh dbs|idle"
		stopped = "|sleep 3|sh ! ls up.db.node2"
	)
	runNestedCases(t, map[string]string{
		"control":       ready + beginMaintenance + remove + endMaintenance + stopped,
		"refresh clone": ready + beginMaintenance + remove + refresh + endMaintenance + stopped,
		"refresh all":   ready + beginMaintenance + remove + refreshAll + endMaintenance + stopped,
		"unmanaged":     ready + "|crm resource unmanage dbs|idle" + remove + refresh + "|crm resource manage dbs|idle" + stopped,
		"node":          ready + "|crm node maintenance node2|idle" + remove + refresh + "|crm node ready node2|idle" + stopped,
	})
}

// This test checks the order of actions when a bundle's promoted replica is removed. The
// service in the replica must be demoted and stopped before the container stops, even if the
// bundle is in maintenance during the removal. In the control case, the bundle is not in
// maintenance.
func TestRemovedReplicaStopsItsServiceFirst(t *testing.T) {
	box := promotedSecondReplica("2", "") + "|file top.db.box-podman-1@*"
	const stopped = "|event stop box-podman-1|sh grep -q 'demote db box-podman-1' events.log"
	runNestedCases(t, map[string]string{
		"control": box + removeSecondReplica + stopped,
		"maintenance": box + "|crm resource maintenance box on|idle" + removeSecondReplica +
			"|sleep 5|crm resource maintenance box off" + stopped,
	})
}

// This test checks that a bundle does not promote another replica until the old promoted replica has stopped. An
// administrator removes the promoted replica while the bundle is unmanaged. The bundle is made managed again while that
// replica's container is still stopping. In the control case, the bundle is managed throughout.
func TestPromotionWaitsForContainerOfRemovedReplica(t *testing.T) {
	box := promotedSecondReplica("2", "") + "|file top.db.box-podman-1@*|sh echo 8 >slow.stop.box-podman-1"
	const promoted = "|file top.db.box-podman-0@*"
	runNestedCases(t, map[string]string{
		"control":   box + removeSecondReplica + promoted,
		"unmanaged": box + "|crm resource unmanage box|idle" + removeSecondReplica + "|sleep 2|crm resource manage box" + promoted,
	})
}

// This test checks the removal of a bundle's promoted replica. The replica's container must not stop while a dependent
// resource is still running. The dependent resource is ordered after the bundle's promotion. In one case, the bundle is
// in maintenance during the removal. In another case, the dependent resource fails to stop and has on-fail=block.
func TestContainerOfRemovedReplicaStopsAfterDependent(t *testing.T) {
	const watch = `|sh sed -i '/^stop)$/a if has top.db.$r@$m && has up.app.*; then note VIOLATION: app still runs; fi' ocf/test/traced ocf/heartbeat/podman`
	box := promotedSecondReplica("2", "leads=up.app") + "primitive app ocf:test:traced op stop interval=0 on-fail=block\n" +
		"order o Mandatory: box:promote app:start|file top.db.box-podman-1@*|file up.app.*|sh echo 4 >slow.stop.app" + watch
	runNestedCases(t, map[string]string{
		"control":     box + removeSecondReplica + "|sleep 10",
		"maintenance": box + "|crm resource maintenance box on|idle" + removeSecondReplica + "|sleep 10",
		"blocked":     box + "|sh touch fail.stop.app" + removeSecondReplica + "|sleep 14",
	})
}
