// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

const (
	// sameService makes the test agent treat base and base2 as one service, as an agent does that identifies a service
	// by its parameters.
	sameService = `|sh sed -i 's/^r=.*/&; r=${r%2}/' ocf/test/traced`
	renameBase  = `|edit "base" "base2"`
	baseIsUp    = `|sh ls up.base* && exit; echo VIOLATION: the service is down >>events.log`
)

// Like ocf:heartbeat:Route, the agent checks whether the service is active and then removes it, and fails if the removal fails.
// Repeating its stop is safe, but running two stops at once is not. The control restarts the resource under its name.
func TestRenameDoesNotStopOneServiceTwiceAtOnce(t *testing.T) {
	const (
		config = "primitive base ocf:test:traced op monitor interval=2s" + sameService +
			`|sh sed -i 's/^stop)$/&\n if has up.$r.$m; then sleep 0.3; if ! rm up.$r.$m; then note fails; exit 1; fi; fi/' ocf/test/traced`
		done = "|event start base|idle|calm" + baseIsUp
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource param base set size 1" + done,
		"renamed": config + renameBase + "|event stop base|wait 3000|calm",
		"renamed in maintenance mode": config + "|crm configure property maintenance-mode=true|idle" + renameBase +
			"|idle|crm configure property maintenance-mode=false|event stop base|wait 3000|calm",
	})
}

// An unrelated change causes a new plan while the renamed clone is being restarted, which slow notifications delay. That
// plan must still start the service again. The control has no such change.
func TestRenamedCloneIsRestartedAfterInterruption(t *testing.T) {
	const (
		config = "primitive base ocf:test:traced params many=1\nprimitive svc ocf:test:traced params needs=up.base\n" +
			"clone c base meta notify=true\norder o Mandatory: c svc" + sameService + "|sh echo 3 >slow.notify.base" + renameBase +
			"|event stop base"
		done = "|event start svc|idle|calm" + baseIsUp
	)
	runWalkCases(t, map[string]string{
		"control":     config + done,
		"interrupted": config + "|crm configure property batch-limit=50" + done,
	})
}

// An unrelated change causes a new plan while the probe of the new name is running.
func TestRenameSurvivesInterruptedProbe(t *testing.T) {
	const config = "primitive base ocf:test:traced params serves=up.svc\nprimitive svc ocf:test:traced params needs=up.base\n" +
		"group g base svc" + sameService +
		`|sh sed -i 's/^monitor) /&if has up.$r.$m; then sleep 2; exit 0; fi; /' ocf/test/traced`
	runWalkCases(t, map[string]string{
		"interrupted": config + renameBase + "|wait 500|crm configure property batch-limit=50|event start svc|idle|calm" + baseIsUp,
	})
}

func TestRenamedGuestIsNotFenced(t *testing.T) {
	runWalkCases(t, map[string]string{
		"guest": tracedGuest + "primitive svc ocf:test:traced\nlocation far svc 200: g" + sameService +
			`|edit "vm" "vm2"|event start svc|idle|calm`,
	})
}

// A real agent fails to demote a service that is not running. The control restarts the clone under its name.
func TestRenamedPromotedCloneIsNotDemotedAfterItsStop(t *testing.T) {
	const (
		config = "primitive base ocf:test:traced params many=1 op monitor interval=3s op monitor interval=2s role=Promoted\n" +
			"clone c base meta promotable=true notify=true|file top.base.*|idle" + sameService + "|sh echo 1 >slow.notify.base" +
			`|sh sed -i 's/^demote)$/&\n has up.$r.$m @OR@ { note VIOLATION: not running; exit 7; }/; s/@OR@/\x7c\x7c/' ocf/test/traced`
		done = "|event stop base|wait 8000|idle|calm"
	)
	runWalkCases(t, map[string]string{
		"control": config + "|crm resource param base set size 1" + done,
		"renamed": config + renameBase + done,
	})
}

// The prerequisite has a dependent whose order was added while both were running. That dependent delays only the stop
// of the new name. The renamed service must be running again in the end, even if an unrelated change causes a new plan.
func TestRenamedPrimitiveIsRestartedAfterInterruption(t *testing.T) {
	const (
		config = "primitive base ocf:test:traced\nprimitive svc ocf:test:traced params needs=up.base" +
			"|load order o Mandatory: base svc|idle" + sameService + "|sh echo 3 >slow.stop.svc" + renameBase + "|event stop base"
		done = "|event start svc|idle|calm" + baseIsUp
	)
	runWalkCases(t, map[string]string{
		"control":     config + done,
		"interrupted": config + "|crm configure property batch-limit=50" + done,
	})
}
