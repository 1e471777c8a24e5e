// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// These constants are building blocks for the test scripts in this file. They describe a
// bundle whose replica box-1 is promoted and runs on node1.
const (
	secondReplicaLeads = "bundle box podman image=i replicas=2 promoted-max=1 network ip-range-start=127.0.0.21 add-host=false primitive db\n" +
		"location first box 200: node3\nlocation second box 100: node1\nlocation top box role=Promoted 100: node1\n"
	awaitSecondReplica = "|file top.db.box-podman-1@node1|idle"
	removeReplica      = `|edit replicas="2" replicas="1"|idle`
	ledBySecondReplica = walkDatabase + secondReplicaLeads + "order led Mandatory: box:promote lead:start" + awaitSecondReplica +
		"|file up.lead.*|sh echo 3 >slow.stop.lead"
)

// This test checks that a replica still counts as promoted after it has been removed from its bundle. The
// replica's host is in maintenance, so the replica keeps running in the promoted role. The cluster must not
// promote another replica.
func TestRemovedReplicaBlocksPromotionDuringMaintenance(t *testing.T) {
	const removed = tracedDatabase + secondReplicaLeads + awaitSecondReplica + "|crm node maintenance node1|idle" + removeReplica
	runWalkCases(t, map[string]string{
		"control":        removed + "|sleep 4",
		"refresh":        removed + refreshAll + "|sleep 4",
		"refresh bundle": removed + "|crm resource refresh box|idle|sleep 4",
		"cleanup":        removed + "|crm resource cleanup|idle|sleep 4",
	})
}

// This test checks that a bundle's promoted replica does not stop until a dependent resource has stopped. The replica
// is removed from its bundle in maintenance mode, so it is stopped when the maintenance ends.
func TestRemovedReplicaStopsAfterDependent(t *testing.T) {
	// Patch the agent to report a violation if a promoted instance is stopped while the dependent resource is
	// still running.
	const watch = `|sh sed -i '/^stop)$/a if has top.$r.$m && has up.lead.*; then note VIOLATION: lead still runs; fi' ocf/test/traced`
	const removed = ledBySecondReplica + watch + beginMaintenance + removeReplica
	runWalkCases(t, map[string]string{
		"control": removed + endMaintenance,
		"refresh": removed + refreshAll + endMaintenance,
	})
}

// This test checks that the IP address of a replica is stopped after the replica has been removed from its bundle,
// even if a refresh happens before the stop.
func TestRemovingABundleReplicaReleasesItsIPAddress(t *testing.T) {
	const (
		removed = tracedDatabase + secondReplicaLeads + awaitSecondReplica + beginMaintenance + removeReplica
		stopped = endMaintenance + "|sleep 3|sh ! ls up.box-ip-127.0.0.22.*"
	)
	runWalkCases(t, map[string]string{"control": removed + stopped, "refresh": removed + refreshAll + stopped})
}

// This test checks the order of actions after an administrator sets promoted-max=0 on a bundle. The cluster must
// first stop the resource that depends on the promoted role, and only then demote the replica.
func TestDependentStopsBeforeDemotionWhenPromotedMaxIsZero(t *testing.T) {
	runWalkCases(t, map[string]string{
		"control": ledBySecondReplica + "|crm resource demote box|event demote db|idle",
		"zero":    ledBySecondReplica + `|edit promoted-max="1" promoted-max="0"|event demote db|idle`,
	})
}

// This test checks that no other instance is promoted after a guest node with a promoted instance has been deleted
// from the configuration. The guest's host is in maintenance, so the instance in the guest stays promoted.
func TestInstanceInDeletedGuestCountsAsPromoted(t *testing.T) {
	const deleted = tracedGuest + tracedDatabase + "clone dbs db meta promotable=true\nlocation top dbs role=Promoted 100: g" +
		"|file top.db.vm@node3|idle|crm node maintenance node3|idle|crm resource meta vm delete remote-node|idle"
	runWalkCases(t, map[string]string{"control": deleted + "|sleep 4", "refresh": deleted + "|crm resource refresh dbs|idle|sleep 4"})
}

// This test checks that a bundle does not get a second promoted replica while the host of its promoted replica is in
// maintenance. Some cases refresh all resources or rename the bundle. Other cases remove the replica, and then restart
// the host or power it off.
func TestBundleIsNotPromotedTwiceDuringHostMaintenance(t *testing.T) {
	const held = tracedDatabase + secondReplicaLeads + awaitSecondReplica + "|crm node maintenance node1|idle"
	runWalkCases(t, map[string]string{
		"refresh without removal": held + refreshAll + "|sleep 4",
		"stack restarts":          held + removeReplica + "|stop 1|start 1|sleep 12",
		"host dies":               held + removeReplica + "|off 1|event fenced node1|file top.db.box-podman-0*",
		"renamed":                 held + renameBundle + "|sleep 8",
	})
}

// This test checks the order of actions after an administrator sets promotable=false on a clone. The cluster must
// first stop the resource that depends on the promoted role, and only then demote the instance.
func TestDependentStopsBeforeDemotionWhenPromotableIsFalse(t *testing.T) {
	const (
		change = "|file up.lead.*|sh echo 3 >slow.stop.lead|crm resource meta dbs set promotable false|event demote db|idle"
		steps  = "\norder led Mandatory: dbs:promote lead:start" + change
	)
	runWalkCases(t, map[string]string{
		"interleaved": walkDatabase + "clone dbs db meta promotable=true\nclone leads lead meta interleave=true clone-max=1\n" +
			"order led Mandatory: dbs:promote leads:start\ncolocation with inf: leads dbs:Promoted" + change,
		"primitive":     walkDatabase + "clone dbs db meta promotable=true" + steps,
		"notifications": walkDatabase + "clone dbs db meta promotable=true notify=true" + steps,
		"group":         walkDatabase + "group both db\nclone dbs both meta promotable=true" + steps,
	})
}
