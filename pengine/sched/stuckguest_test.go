// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the healthy resource p keeps running on n2 as long as p cannot start on its preferred
// node, the guest g. An anti-colocation with an unmanaged resource on g keeps p away from g. The container of g
// then fails but cannot be stopped, so p still cannot start on g. The control case runs the same scenario without
// the failure of the container.
func TestResourceKeepsRunningIfPreferredGuestCannotBeFenced(t *testing.T) {
	const text = runningGuest + `primitive vm meta.remote-node=g op.monitor=10s
location lv vm n1 100
ran n2 vm monitor rc=7
primitive d op.stop=0s,on-fail=block
order od vm d
ran n1 d start
ran n1 d stop rc=1
primitive a meta.is-managed=false
ran n1 a monitor rc=7
ran n2 a monitor rc=7
ran g a start
primitive p
location lp p g 100
colocation apart p a -INFINITY
ran n1 p monitor rc=7
ran g p monitor rc=7
ran n2 p start
`
	t.Run("control", func(t *testing.T) { scheduleOnTwoNodes(t, "", text).checkAbsent(t, "p_stop") })
	t.Run("scenario", func(t *testing.T) {
		scheduleOnTwoNodes(t, "", text+"ran n1 vm monitor interval=10s rc=1").checkAbsent(t, "p_stop")
	})
}
