// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// These constants are building blocks for the test scripts in this file. They define a resource "d" that is
// ordered after the guest's container "vm". The stop operation of "d" has on-fail=block.
const (
	containerDependent = "primitive d ocf:test:traced op stop interval=0 timeout=20s on-fail=block\n" +
		"location dhome d inf: node2\norder o Mandatory: vm d\n"
	breakContainer          = `|sh touch broken; sed -i 's/^ip=/if [ -e broken -a $a.$r = monitor.vm ]; then exit 1; fi; &/' ocf/*/*`
	blockContainerDependent = "|sh touch fail.stop.d|crm resource stop d|event stop d node2 fails|sleep 2"
)

// This test checks that a bundle's replica does not start on another node while it might still be running in a
// guest node. The guest's container has failed, but the cluster cannot stop it, so the guest keeps running. In the
// control case, the container can be stopped.
func TestBundleStaysInGuestWhoseContainerCannotStop(t *testing.T) {
	const (
		config    = tracedGuest + containerDependent + "bundle box podman image=i\nlocation inside box 200: g|file up.box-podman-0.vm@node3"
		fails     = breakContainer
		moves     = "|sleep 5|crm resource move box node1|sleep 6"
		stopFails = "|sh touch fail.stop.box-podman-0|crm resource move box node1|sleep 8"
	)
	runWalkCases(t, map[string]string{
		"control":                    config + fails + "|event stop vm node3|sh rm broken|idle|try crm resource move box node1|file up.box-podman-0.node1",
		"control with a failed stop": config + stopFails + "|file up.box-podman-0.node1",
		"failed stop":                config + blockContainerDependent + stopFails,
		"failed stop of dependent":   config + "|sh touch fail.stop.d" + stopFails,
		"late move":                  config + blockContainerDependent + fails + moves,
		"maintenance": config + "|sh echo 4 >slow.stop.d" + fails +
			"|event stop d node2 begins|crm resource move box node1|crm resource maintenance vm on|sleep 10",
		"stickiness": config + "|crm resource meta box set resource-stickiness 50|load location inside box 10: node1|idle" +
			blockContainerDependent + fails + "|sleep 8",
	})
}

// This test makes a demotion with on-fail=fence fail in a guest node that cannot be fenced. The cluster must not
// promote another instance. The guest's container cannot be stopped, so the instance in the guest might still be
// promoted. In the control case, the container can be stopped.
func TestFailedDemotionInUnfenceableGuestBlocksPromotion(t *testing.T) {
	const (
		config = tracedGuest + containerDependent + "primitive db ocf:test:traced params many=1 op demote interval=0 timeout=20s on-fail=fence\n" +
			"clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 100: g|file top.db.vm@node3"
		moves = "|sh touch fail.demote.db|load location lead dbs role=Promoted 200: node1|event demote db vm@node3 fails|sleep 7"
	)
	runWalkCases(t, map[string]string{
		"control":           config + moves + "|file top.db.node1",
		"blocked dependent": config + blockContainerDependent + moves,
	})
}

// This test checks that the prerequisite of a group keeps running until the group is known to have stopped. The
// group runs in a guest node on node3, and the prerequisite runs on node2. The test isolates node3, and a
// colocation constraint then forces the prerequisite to stop. That stop must wait until node3 has been fenced. In
// one case, a resource that depends on the guest's container is blocked. In another case, the container is in
// maintenance.
func TestPrerequisiteStopsOnlyAfterGuestHostIsFenced(t *testing.T) {
	const (
		config = tracedGuest + containerDependent + tracedService + "group apps svc\nlocation far apps inf: g\n" +
			"primitive root ocf:test:traced\nlocation roothome root 100: node3\nlocation rootout root -inf: g\n" +
			"primitive base ocf:test:traced params serves=up.svc\nlocation basehome base 100: node2\n" +
			"location rootaway root -inf: node1\nlocation baseout base -inf: g\n" +
			"colocation apart -inf: base root\norder o2 Mandatory: base apps|file up.svc.vm@node3"
		loss = "|sh echo 15 >slow.stop.svc|isolate|event fenced node3|sleep 4"
	)
	runWalkCases(t, map[string]string{
		"control":           config + loss,
		"blocked dependent": config + blockContainerDependent + loss,
		"maintenance":       config + "|crm resource maintenance vm on|idle" + loss,
	})
}

// This test checks that an old failed migration does not make a clone exceed clone-max=2. A migration from node1
// to node2 fails and is recovered. Later, both nodes run an instance, and node2 is probed again while it is in
// maintenance. A third instance must not start. In the control case, the migration succeeds.
func TestCloneMaxIsRespectedAfterOldFailedMigration(t *testing.T) {
	const (
		config = "primitive svc ocf:test:traced params many=1 meta allow-migrate=true op monitor interval=2s\n" +
			"clone many svc meta clone-max=2\nlocation away many -inf: node2" +
			`|sh sed -i 's/^promote)$/migrate_to) rm up.$r.$m ;; migrate_from) touch up.$r.$m ;; promote)/' ocf/test/traced`
		fails = "|sh touch fail.migrate_to.svc"
		moves = "|load location away many -inf: node1|file up.svc.node2|idle|load location away many -inf: node3|file up.svc.node1|idle" +
			"|crm configure delete away|idle"
		maintenance = "|crm node maintenance node2|idle"
		refresh     = "|crm_resource --refresh -r svc -N node2"
		restart     = "|stop 2|start 2|sleep 3"
		check       = "|sleep 5|sh test $(ls up.svc.* >list; wc -l <list) -eq 2"
	)
	runWalkCases(t, map[string]string{
		"control": config + moves + maintenance + restart + check,
		"refresh": config + fails + moves + maintenance + refresh + check,
		"restart": config + fails + moves + maintenance + restart + check,
		"managed": config + fails + moves + "|sh : >events.log" + refresh + "|sleep 5|never stop svc",
	})
}

// This test checks that the service in a guest node is recovered when the guest's host loses power. The recovery
// must happen even if a resource that depends on the guest's container is blocked by a failed stop.
func TestServiceOfGuestIsRecoveredDespiteBlockedDependent(t *testing.T) {
	const (
		config = tracedGuest + containerDependent + tracedService + "location far svc 200: g|file up.svc.vm@node3"
		loss   = "|off 3|event fenced node3|sleep 8|sh ls up.svc.*"
	)
	runWalkCases(t, map[string]string{"control": config + loss, "blocked dependent": config + blockContainerDependent + loss})
}

// This test checks that the cluster does not promote a second instance after a demotion has failed in a guest node
// that keeps running. The monitor of the guest's container also fails, so the cluster plans to stop the container.
// An administrator prevents that stop by putting the container in maintenance. In one control case, the container
// is not put in maintenance. In the other control case, the demotion succeeds.
func TestFailedDemotionInUnmanagedGuestBlocksPromotion(t *testing.T) {
	const (
		config = tracedGuest + containerDependent + "primitive db ocf:test:traced params many=1\n" +
			"clone dbs db meta promotable=true\nlocation lead dbs role=Promoted 100: g|file top.db.vm@node3" +
			"|sh echo 3 >slow.demote.db; echo 3 >slow.stop.d"
		fails = "|sh touch fail.demote.db"
		moves = "|load location lead dbs role=Promoted 200: node1|event demote db vm@node3 begins" + breakContainer +
			"|event stop d node2 begins"
		maintenance = "|crm resource maintenance vm on"
		waits       = "|sleep 8"
	)
	runWalkCases(t, map[string]string{
		"control without maintenance":     config + fails + moves + waits,
		"control without failed demotion": config + moves + maintenance + waits,
		"maintenance":                     config + fails + moves + maintenance + waits,
	})
}
