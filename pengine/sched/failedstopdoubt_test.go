// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// A failed stop has replaced the failed probe of p in the history of n3. It does not show that p is absent from a remote or
// guest node that has not been probed, whether or not n3 is still a member.
func TestFailedStopOnLostNodeAllowsNoStartBesideUnprobedNode(t *testing.T) {
	for kind, config := range map[string]string{
		"remote": entryOfFarWith("other") + farWaitsForDisabledBase,
		"guest":  "primitive vm meta.remote-node=g meta.is-managed=false\nran n2 vm start\nprimitive p\n",
	} {
		for name, history := range map[string]string{
			"control with a member":       "node n3\nran n3 p stop rc=1",
			"control with a failed probe": "node n3 lost\nran n3 p monitor rc=1",
			"failed stop":                 "node n3 lost\nran n3 p stop rc=1",
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				scheduleOnTwoNodes(t, "", config+"location l p n1 200\n"+history).checkNeverRuns(t, "p_start")
			})
		}
	}
}
