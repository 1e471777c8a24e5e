// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// After a cold start, the connection of far cannot start. Resource p prefers that node, and may still run there.
const blockedAfterColdStart = `primitive far ocf:pacemaker:remote
primitive base meta.target-role=Stopped
order first base far
primitive p
`

// The ways to place p. Only the first one allows a probe on far.
var probeSettingsOfFar = map[string]string{
	"control":           "location l p far 200\n",
	"no discovery":      "location l p far 200 resource-discovery=never\n",
	"no startup probes": "location l p far 200\noption enable-startup-probes=false\n",
}

func TestUnprobedResourceDoesNotStartBesideBlockedConnection(t *testing.T) {
	for name, config := range map[string]string{
		"no startup fencing":     "option startup-fencing=false",
		"colocated prerequisite": "primitive x\norder late p x\ncolocation near base x INFINITY",
	} {
		for probes, location := range probeSettingsOfFar {
			t.Run(name+"/"+probes, func(t *testing.T) {
				scheduleOnTwoNodes(t, "", entryOfFarWith("other")+blockedAfterColdStart+location+config).checkNeverRuns(t, "p_start")
			})
		}
	}
}

// The start of p is withheld on every node, so p must not displace a healthy service.
func TestWithheldResourceDisplacesNoServiceBesideBlockedConnection(t *testing.T) {
	const config = `primitive svc
ran n1 svc start
colocation apart svc p -INFINITY
location b1 svc far -INFINITY
location b2 svc n2 -INFINITY
location b3 p n2 -INFINITY`
	for probes, location := range probeSettingsOfFar {
		t.Run(probes, func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "", entryOfFarWith("other")+blockedAfterColdStart+location+config)
			w.checkNeverRuns(t, "p_start")
			w.checkAbsent(t, "svc_stop")
		})
	}
}
