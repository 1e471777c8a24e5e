// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that on-fail=fence and on-fail=standby on a remote connection do not apply to the cluster node that
// hosts the connection. Otherwise, one dead remote node would take out the whole cluster. Each cluster node in turn
// would fail to connect, and would be fenced or put in standby.
func TestOnFailPolicyOfARemoteConnectionDoesNotApplyToItsHost(t *testing.T) {
	for _, policy := range []string{"fence", "standby"} {
		config := `xml resources <primitive id="far" class="ocf" provider="pacemaker" type="remote"><operations>` +
			`<op id="m" name="monitor" interval="30s" on-fail="` + policy + `"/>` +
			`<op id="s" name="start" interval="0" on-fail="` + policy + `"/></operations></primitive>
location home far n1 100
primitive local
location l local n1 100
ran n1 local start
`
		for failure, history := range map[string]string{
			"monitor": runningRemote + "ran n1 far monitor interval=30s rc=1",
			"start":   "ran n1 far start rc=1",
		} {
			t.Run(policy+" after "+failure, func(t *testing.T) {
				w := scheduleOnTwoNodes(t, "", config+history)
				w.checkAbsent(t, "stonith-n1")
				w.checkAbsent(t, "local_stop")
				if failure == "monitor" {
					w.checkOrder(t, fencingOfFar, "far_start_0@n1")
				}
			})
		}
	}
}
