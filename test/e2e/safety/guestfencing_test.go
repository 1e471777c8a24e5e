// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a service does not run twice if an administrator moves it away from a
// guest node that is due to be fenced.
func TestGuestIsFencedBeforeServiceMoves(t *testing.T) {
	const (
		moves  = "|crm resource move svc node2|file up.svc.node2|idle"
		ticket = "|crm_ticket -t site -g -f|load rsc_ticket granted site: svc loss-policy=fence|idle|crm_ticket -t site -r -f|sleep 4"
	)
	migrates := func(action string) string {
		return movableGuest("allow-migrate=true") + "|sh echo 3 >slow." + action + ".vm|crm resource move vm node1|event " + action + " vm"
	}
	runWalkCases(t, map[string]string{
		"ticket":            tracedGuest + tracedService + "location far svc 200: g" + ticket + "|sh ! ls up.svc.*|never fencing node",
		"terminate":         migrates("migrate_from") + "|try crm_attribute -N g -l reboot -n terminate -v true" + moves,
		"daemon dies":       migrates("migrate_to") + "|sh kill -9 $(cat up.vm.*)" + moves + "|never fencing node",
		"source dies":       migrates("migrate_from") + losesHost("3") + moves,
		"source stop fails": migrates("migrate_from") + "|sh touch fail.stop.vm.node3" + moves,
	})
}

// This test checks that a service does not start elsewhere if its stop fails in a guest node that cannot be
// fenced. Fencing a guest means stopping its container, which the cluster is not allowed to do here. The status
// must report that recovery is blocked.
func TestFailedStopInUnfenceableGuestBlocksRecovery(t *testing.T) {
	const (
		guest = tracedGuest + tracedService + "location far svc 200: g"
		check = "|crm resource move svc node2|sleep 12|never start svc|sh QUORATE_ROOT=$PWD/node2 quorate crm_mon -1 >status; grep -i block status"
	)
	broken := `|sh sed -i 's/^stop)$/stop) if [ $r = svc ]; then note fails; exit 1; fi/' ocf/test/traced`
	runWalkCases(t, map[string]string{
		"control":                  guest + broken + "|crm resource move svc node2|event stop vm node3|file up.svc.node2",
		"container in maintenance": guest + "|crm resource maintenance vm on|idle" + broken + check,
		"host in maintenance":      guest + "|crm node maintenance node3|idle" + broken + "|crm resource move svc node2|sleep 5|never start svc",
		"unmanaged dependent": guest + "\nprimitive d ocf:test:traced\norder o Mandatory: vm d|crm resource unmanage d|idle" + broken +
			"|crm resource move svc node2|sleep 8",
	})
}

// In this test, an administrator tries to remove a connected guest node, or to declare it down with "crm node
// clearstate". The guest's resources must not start a second time.
func TestRemovalOfConnectedGuestDoesNotDuplicateService(t *testing.T) {
	commands := func(node string) string {
		return "|try crm_node --force -R " + node + "|sleep 4|try crm -F node clearstate " + node + "|sleep 4|try crm -F node delete " + node +
			"|sleep 4|calm"
	}
	runWalkCases(t, map[string]string{
		"guest": tracedGuest + tracedService +
			"location far svc 200: g|crm resource meta svc set resource-stickiness 900|load location far svc 200: node2|idle" +
			commands("g"),
		"replica": tracedDatabase + databaseBundle + "|crm configure delete lead|idle" + commands("box-0"),
	})
}
