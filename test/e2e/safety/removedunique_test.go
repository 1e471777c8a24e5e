// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// removeSecondReplica is a step that lowers the number of replicas from two to one.
const removeSecondReplica = `|edit replicas="2" replicas="1"`

// promotedSecondReplica returns the configuration of a bundle with two replicas, of which the second is promoted.
// The arguments are the value of replicas-per-host and further parameters for the primitive.
func promotedSecondReplica(perHost, params string) string {
	return "primitive db ocf:test:traced params many=1 " + params + " op monitor interval=3s op monitor interval=2s role=Promoted\n" +
		"bundle box podman image=i replicas=2 replicas-per-host=" + perHost + " promoted-max=1 " +
		"network ip-range-start=127.0.0.21 primitive db\n" +
		"location lead box role=Promoted 500: box-1\nlocation deputy box role=Promoted 100: box-0\n"
}

// removalCases returns scripts that remove the promoted replica, with and without a refresh in maintenance mode. The
// control cases set replicas-per-host=1, and the other cases set replicas-per-host=2.
func removalCases(params, rest string) map[string]string {
	const (
		atOnce      = "|file top.db.box-podman-1@*" + removeSecondReplica + "|idle"
		withRefresh = "|file top.db.box-podman-1@*" + beginMaintenance + removeSecondReplica + refreshAll + endMaintenance
	)
	return map[string]string{
		"control":                   promotedSecondReplica("1", params) + rest + atOnce,
		"control with refresh":      promotedSecondReplica("1", params) + rest + withRefresh,
		"two per host":              promotedSecondReplica("2", params) + rest + atOnce,
		"two per host with refresh": promotedSecondReplica("2", params) + rest + withRefresh,
	}
}

// This test checks that the remaining replica of a bundle is promoted only after a removed replica has been demoted.
func TestRemovedReplicaIsDemotedBeforeAnotherIsPromoted(t *testing.T) {
	runNestedCases(t, removalCases("", "|sh echo 8 >slow.demote.db"))
}

// This test checks that a bundle's order constraints still apply to a replica that has been
// removed from the bundle. The resource "app" is ordered after the bundle's promotion, so it
// must stop before the removed replica is demoted.
func TestDependentStopsBeforeRemovedReplicaIsDemoted(t *testing.T) {
	const app = "primitive app ocf:test:traced\norder o Mandatory: box:promote app:start|sh echo 4 >slow.stop.app"
	runNestedCases(t, removalCases("leads=up.app", app))
}

// This test checks that a dependent resource stops before a removed clone instance is demoted. The dependent resource
// is ordered after the clone's promotion. The clone is globally unique, and an administrator removes its promoted
// instance by lowering clone-max. In the control case, the clone is anonymous.
func TestDependentStopsBeforeRemovedInstanceIsDemoted(t *testing.T) {
	const (
		clone = "primitive db ocf:test:traced params many=1 leads=up.app op monitor interval=3s op monitor interval=2s role=Promoted\n" +
			"clone dbs db meta promotable=true clone-max=2 globally-unique="
		rest = "\nlocation lead dbs role=Promoted 100: node2\nlocation first dbs 100: node1\nlocation second dbs 50: node2\n" +
			"primitive app ocf:test:traced\norder o Mandatory: dbs:promote app:start|sh echo 4 >slow.stop.app" +
			"|crm resource meta dbs set clone-max 1|idle|event demote db"
	)
	runNestedCases(t, map[string]string{"control": clone + "false" + rest, "unique": clone + "true" + rest})
}
