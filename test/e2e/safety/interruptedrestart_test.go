// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import "testing"

// This test checks that a whole group is restarted after its prerequisite has failed or was lost with its node.
// The scheduler runs again while the group is still stopping. The first member of the group has not stopped by
// then, and must still be restarted.
func TestInterruptedRecoveryRestartsAllDependents(t *testing.T) {
	const config = tracedService + "location far svc 200: node3\n" +
		"primitive one ocf:test:traced\nprimitive two ocf:test:traced\nprimitive three ocf:test:traced\n" +
		"group apps one two three\nlocation near apps inf: node2\norder o Mandatory: svc apps" +
		"|sh echo 10 >slow.stop.three; echo 6 >slow.stop.two"
	const fails = config + "|sh rm up.svc.node3|event stop three"
	const check = "|event start svc|crm configure property batch-limit=30|idle|sh grep -q 'stop one' events.log"
	runNestedCases(t, map[string]string{
		"control": fails + check,
		"cleanup": fails + "|crm resource cleanup svc" + check,
		"reboot":  config + "|off 3|event fenced node3|start 3" + check,
	})
}

// This test checks that a whole group is restarted after the loss of the promoted instance that the group depends
// on. Node3, which runs the promoted instance, loses power and is fenced. Node3 boots again while the group is
// still stopping. No administrator is involved.
func TestRebootDuringFailoverRestartsAllDependents(t *testing.T) {
	const config = tracedDatabase + "clone dbs db meta promotable=true\nlocation top dbs role=Promoted 200: node3\n" +
		"primitive one ocf:test:traced\nprimitive two ocf:test:traced\nprimitive three ocf:test:traced\n" +
		"group apps one two three\nlocation near apps inf: node2\norder o Mandatory: dbs:promote apps:start" +
		"|sh ls top.db.node3; echo 10 >slow.stop.three; echo 6 >slow.stop.two|off 3|event fenced node3"
	const check = "|event start three|idle|sh grep -q 'stop one' events.log"
	runNestedCases(t, map[string]string{"control": config + check, "reboot": config + "|start 3" + check})
}

// This test checks an order constraint whose set of prerequisites has require-all=false. A prerequisite that is
// still starting does not satisfy the constraint. The only running prerequisite must therefore not stop while the
// dependent resource is running.
func TestPendingStartDoesNotSatisfyOrderSet(t *testing.T) {
	const config = "primitive ip1 ocf:test:traced\nprimitive ip2 ocf:test:traced meta target-role=Stopped\n" +
		"primitive app ocf:test:traced\norder o Mandatory: [ ip1 ip2 ] app|sh echo 10 >slow.start.ip2"
	const check = "|crm resource stop ip1|event stop ip1|sh if ls up.app.*; then ls up.ip2.*; fi"
	runNestedCases(t, map[string]string{
		"control":  config + check,
		"starting": config + "|crm resource start ip2|event start ip2" + check,
	})
}

// This test checks that a resource is restarted if a refresh finds that its prerequisite has died. The refresh
// erases the history of both resources, and the probe of the dependent resource finishes last.
func TestRefreshOfFailedPrerequisiteRestartsDependent(t *testing.T) {
	const config = "primitive fs ocf:test:traced\nprimitive app ocf:test:traced\ngroup g fs app\nlocation home g 200: node3" +
		"|sh echo 2 >slow.monitor.app; rm up.fs.node3"
	const check = "|idle|sh grep -q 'stop app' events.log"
	runNestedCases(t, map[string]string{
		"control": config + "|crm_resource --refresh --force -r fs" + check,
		"refresh": config + "|crm resource refresh" + check,
	})
}
