// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// uniquePair is a globally unique clone whose second instance is promoted on node2. The first instance runs on node1.
const uniquePair = tracedDatabase + "clone dbs db meta promotable=true clone-max=2 globally-unique=true\n" +
	"location lead dbs role=Promoted 1000: node2\nlocation deputy dbs role=Promoted 10: node1\n" +
	"location first dbs 300: node1\nlocation second dbs 50: node2\nlocation never dbs -inf: node3\n"

// tellInstancesApart is a step that makes the agent's monitor find each instance of uniquePair only on its own node.
const tellInstancesApart = `|sh for at in db:0.node2 db:1.node1; do ` +
	`sed -i "2a case \$1.\$OCF_RESOURCE_INSTANCE.\${QUORATE_ROOT##*/} in monitor.$at) exit 7;; esac" ocf/test/traced; done`

// This test checks that a removed instance is not forgotten while its stop is blocked. A dependent's stop fails with
// on-fail=block, so the promoted instance has to keep running. No other instance may be promoted beside it. In the
// control, the promoted instance is banned instead of removed.
func TestRemovedInstanceIsNotForgottenWhileDependentIsBlocked(t *testing.T) {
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

// This test checks the same without any failure. The instances are groups, and the last member is unmanaged while
// clone-max is lowered. That blocks the stop of the first member, which must stop once the last is managed again.
func TestRemovedInstanceIsNotForgottenWhileMemberIsUnmanaged(t *testing.T) {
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

// This test checks that a removed instance is not forgotten if the clone is refreshed before the instance has stopped.
// The instance must be stopped in the end, and no other instance may be promoted before that.
func TestRefreshKeepsRemovedUniqueInstance(t *testing.T) {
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

// This test checks that the promoted service of a removed replica is demoted and stopped before its container stops,
// even if the bundle is in maintenance during the removal. In the control, the bundle is not in maintenance.
func TestServiceOfRemovedReplicaStopsBeforeItsContainer(t *testing.T) {
	box := promotedSecondReplica("2", "") + "|file top.db.box-podman-1@*"
	const stopped = "|event stop box-podman-1|sh grep -q 'demote db box-podman-1' events.log"
	runNestedCases(t, map[string]string{
		"control": box + removeSecondReplica + stopped,
		"maintenance": box + "|crm resource maintenance box on|idle" + removeSecondReplica +
			"|sleep 5|crm resource maintenance box off" + stopped,
	})
}

// This test checks that another replica is promoted only after the removed, promoted replica has gone, even if the
// bundle is managed again while the removed container is still stopping. In the control, it is managed throughout.
func TestPromotionWaitsForContainerOfRemovedReplica(t *testing.T) {
	box := promotedSecondReplica("2", "") + "|file top.db.box-podman-1@*|sh echo 8 >slow.stop.box-podman-1"
	const promoted = "|file top.db.box-podman-0@*"
	runNestedCases(t, map[string]string{
		"control":   box + removeSecondReplica + promoted,
		"unmanaged": box + "|crm resource unmanage box|idle" + removeSecondReplica + "|sleep 2|crm resource manage box" + promoted,
	})
}

// This test checks that the container of a removed replica does not stop under a resource that is ordered after the
// bundle's promotion. The bundle is in maintenance during the removal, or the dependent's stop fails with on-fail=block.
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
