// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// After a cold start, the connection of far waits for a disabled resource. Anything may still run on far.
const farWaitsForDisabledBase = `primitive far ocf:pacemaker:remote
primitive base meta.target-role=Stopped
order first base far
primitive p
`

// The only sign of p is a failed probe on a node that has been lost since. That does not show that p is absent from far.
func TestFailedProbeOnLostNodeAllowsNoStartBesideBlockedConnection(t *testing.T) {
	const failedProbe = "\nran n3 p monitor rc=1\n"
	for name, config := range map[string]string{
		"control with a member": "node n3" + failedProbe + "location l p far 200",
		"prefers far":           "node n3 lost" + failedProbe + "location l p far 200",
		"prefers another node":  "node n3 lost" + failedProbe + "location l p n1 200",
	} {
		t.Run(name, func(t *testing.T) {
			scheduleOnTwoNodes(t, "", entryOfFarWith("other")+farWaitsForDisabledBase+config).checkNeverRuns(t, "p_start")
		})
	}
}

// Resource p runs on n1, and is banned from far because far cannot be connected. The ban must not pass through an optional
// colocation to q, which prefers far and may be running or promoted there.
func TestBanFromBlockedRemoteNodeActivatesNoColocatedResource(t *testing.T) {
	const (
		common     = "option startup-fencing=false\nran n1 p start\nlocation l p far 200\n"
		plain      = "primitive q\nlocation lq q far 50\n"
		promotable = "clone c meta.promotable=true\n  primitive q\nlocation lq c far 50 role=Promoted\nlocation l1 c n1 10 role=Promoted\n"
	)
	for name, config := range map[string]string{
		"control":                plain,
		"control with promotion": promotable,
		"q follows p":            plain + "colocation k q p 100",
		"p follows q":            plain + "colocation k p q 100",
		"promotion":              promotable + "colocation k p c 1000 with-rsc-role=Promoted",
	} {
		t.Run(name, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", entryOfFarWith("other")+farWaitsForDisabledBase+common+config)
			for _, action := range []string{"q_start", "q:0_promote", "q:1_promote", "q:2_promote"} {
				w.checkNeverRuns(t, action)
			}
		})
	}
}
