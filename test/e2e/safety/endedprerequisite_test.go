// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a resource does not start if its unmanaged prerequisite has died in a planned restart of a
// guest node. The prerequisite, named "base", runs in the guest and dies when the guest stops. The cluster does
// not restart an unmanaged resource, so the resource that depends on "base" must stay stopped too. In the control
// case, "base" is managed.
func TestDependentStaysStoppedIfGuestRestartKillsItsUnmanagedPrerequisite(t *testing.T) {
	const (
		base      = tracedGuest + "primitive base ocf:test:traced op monitor interval=2s\nlocation in base inf: g\n"
		dependent = "primitive svc ocf:test:traced params needs=up.base op monitor interval=2s\norder o Mandatory: base svc\n"
		inside    = base + dependent + "location far svc 200: g|file up.svc.vm@node3"
		outside   = base + dependent + "location far svc 200: node2|file up.svc.node2"
		unmanage  = "|crm resource maintenance base on|idle"
		moves     = "|crm resource move vm node1|event start vm node1|sleep 6"
	)
	runWalkCases(t, map[string]string{
		"control":                inside + moves,
		"the container moves":    inside + unmanage + moves,
		"the dependent outside":  outside + unmanage + moves,
		"the container disabled": inside + unmanage + "|crm resource stop vm|event stop vm node3|sleep 6",
	})
}

// This test stops a guest node that is in maintenance, which kills a prerequisite inside the guest. The dependent
// resource must not start. The resource "lead" needs the promoted instance of the clone "db", which runs in the guest.
// An administrator puts the guest's host in standby. This stops the guest, and also forces "lead" off that host. The
// cluster must not start "lead" elsewhere while no instance of "db" is promoted. In the control cases, the guest is not
// in maintenance.
func TestDependentIsBlockedWhenGuestInMaintenanceStops(t *testing.T) {
	const (
		home     = "location leadhome lead 100: node3\nlocation leadout lead -inf: g\n"
		promoted = tracedGuest + tracedDatabase + "clone dbs db meta promotable=true\nlocation top dbs role=Promoted 100: g\n" +
			"primitive lead ocf:test:traced params needs=top.db\n" + home + "order o Mandatory: dbs:promote lead:start|file top.db.vm@node3"
		cloned = tracedGuest + tracedDatabase + "clone dbs db\nlocation in dbs rule -inf: #uname ne g\n" +
			"primitive lead ocf:test:traced params needs=up.db\n" + home + "order o Mandatory: dbs lead|file up.db.vm@node3"
		maintenance = "|crm node maintenance g|idle"
		standby     = "|file up.lead.node3|sh echo 1 >slow.stop.lead; echo 1 >slow.start.vm|crm node standby node3|event stop vm node3|sleep 6"
	)
	runWalkCases(t, map[string]string{
		"promoted control": promoted + standby,
		"promoted":         promoted + maintenance + standby,
		"clone control":    cloned + standby,
		"clone":            cloned + maintenance + standby,
	})
}
