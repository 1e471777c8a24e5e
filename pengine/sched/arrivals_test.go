// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// These constants are fragments of the CIBs that the tests in this file use. The resource "m" can migrate and runs
// on n2, and the resource "app" is ordered after "m".
const (
	migrant = `primitive m meta.allow-migrate=true
primitive app
order o m app
location l-app app n2 INFINITY
ran n2 m start
ran n2 app start
ran n1 m monitor rc=7
ran n1 app monitor rc=7
`
	migrantPrefersGuest = migrant + "location l-m m g 100\n"
	probedGuest         = runningGuest + "ran n2 vm monitor rc=7\nran g m monitor rc=7\nran g app monitor rc=7\n"
	migratableGuest     = "primitive vm meta.remote-node=g meta.allow-migrate=true\n" + probedGuest
)

// guestRestarts holds CIB fragments that each force the guest node to stop and start, even though its container
// resource "vm" is allowed to migrate.
var guestRestarts = map[string]string{
	"with new parameters": "ran n1 vm start op-digest=none\nlocation l-vm vm n1 100\n",
	"in place":            "primitive fs\norder o-fs fs vm\nlocation l-vm vm n1 100\nran n1 fs start\nran n1 fs monitor interval=10s rc=1\n",
	"on a new host":       "primitive fs\norder o-fs fs vm\ncolocation c vm fs INFINITY\nlocation l-fs fs n2 INFINITY\nran n1 fs start\n",
}

func TestMigrationWaitsForTargetGuestToStart(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", "primitive vm meta.remote-node=g\nran n1 vm monitor rc=7\nran n2 vm monitor rc=7\n"+
		"location l-vm vm n1 100\n"+migrantPrefersGuest)
	w.checkOrder(t, "g_start_0@n1", "m_migrate_to_0@n2")
}

func TestMigrationWaitsForTargetGuestToMigrate(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", migratableGuest+"location l-vm vm n2 INFINITY\n"+migrantPrefersGuest)
	w.checkOrder(t, "vm_migrate_from_0@n2", "m_migrate_to_0@n2")
	w.checkAbsent(t, "app_stop")
}

func TestMigrationWaitsForTargetGuestToRestart(t *testing.T) {
	for name, restart := range guestRestarts {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", migratableGuest+restart+migrantPrefersGuest)
			w.checkOrder(t, "vm_stop_0@n1", "m_migrate_to_0@n2")
		})
	}
}

func TestResourceWaitsForItsGuestToRestart(t *testing.T) {
	const prerequisite = "primitive db\norder o-db db m\nlocation l-db db n1 INFINITY\nran n2 db start\nran g db monitor rc=7\n"
	w := scheduleOnTwoNodes(t, "", migratableGuest+guestRestarts["in place"]+migrantPrefersGuest+prerequisite)
	w.checkAbsent(t, "m_migrate")
	w.checkOrder(t, "g_start_0@n1", "m_start_0@g")
}

func TestPartlyMigratedResourceStopsBeforeItsDestinationVMRestarts(t *testing.T) {
	const begun = "ran n2 m migrate_to migrate_source=n2 migrate_target=g op-sequence=3\n"
	for name, restart := range guestRestarts {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", migratableGuest+restart+migrantPrefersGuest+begun)
			w.checkAbsent(t, "m_migrate")
			w.checkOrder(t, "app_stop_0@n2", "m_stop_0@g")
			w.checkOrder(t, "m_stop_0@g", "vm_stop_0@n1")
		})
	}
}

func TestMigrationToRemoteNodeWaitsForConnectionRecovery(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote\nran n2 far monitor rc=7\nran n1 far start rc=1\n"+
		"location l-far far n1 -INFINITY\n"+migrant+"location l-m m far 100\n")
	w.checkOrder(t, "far_stop_0@n1", "far_start_0@n2")
	w.checkOrder(t, "far_start_0@n2", "m_migrate_to_0@n2")
}

func TestHalfMigratedResourceIsNotMultiplyActive(t *testing.T) {
	const begun = "location l-m m n1 100\nran n2 m migrate_to migrate_source=n2 migrate_target=n1 op-sequence=3\n"
	for _, policy := range []string{"block", "stop_only", "stop_start", "stop_unexpected"} {
		t.Run(policy, func(t *testing.T) {
			text := "defaults multiple-active=" + policy + "\n" + migrant + begun
			w := scheduleOnTwoNodes(t, "", text)
			w.checkOrder(t, "m_migrate_from_0@n1", "m_stop_0@n2")
			w.checkAbsent(t, "app_stop")
			scheduleOnTwoNodes(t, "", text+"node n3\nran n3 m start\n").checkAbsent(t, "m_migrate_from")
		})
	}
}

// This test checks that the final stop of a migrated remote connection does not affect the resources on the remote
// node. The connection "far" has migrated from n1 to n2, but its cleanup stop on n1 has not run yet. Resource "a"
// must still migrate away from the remote node, and resource "b" must keep running there.
func TestConnectionMigrationDoesNotDisturbRemoteResources(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", "primitive far ocf:pacemaker:remote meta.allow-migrate=true\nlocation l-far far n2 100\n"+
		strings.Replace(runningRemote, `<lrm id="far"/>`, "", 1)+takenOver+remoteWork["migrate away"]+`
primitive b
location l-b b far 100
ran far b start
node n3
`)
	w.checkOrder(t, "a_migrate_to_0@far", "a_stop_0@far")
	w.checkAbsent(t, "b_stop")
}
