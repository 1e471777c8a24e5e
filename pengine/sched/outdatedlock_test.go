// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// A shutdown lock is cleared by deleting the resource's history on the node. That must not happen while the history
// shows that the resource may be active there.
func TestShutdownLockDoesNotEraseHistoryOfActiveResource(t *testing.T) {
	const text = `primitive base
primitive svc
order o base svc
xml base <meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/></meta_attributes>
ran n2 base start
ran n1 svc start rc=193 status=-1 id=svc_last_0 shutdown-lock=1000
option shutdown-lock=true`
	for name, limit := range map[string]string{"current lock": "", "expired lock": " shutdown-lock-limit=1s"} {
		t.Run(name+" on a lost node", func(t *testing.T) {
			w := scheduleOnTwoNodes(t, "lost", text+limit)
			w.checkAbsent(t, "svc_lrm_delete")
			w.checkOrder(t, "stonith-n1-reboot@n1", "base_stop_0@n2")
		})
		t.Run(name+" on a healthy node", func(t *testing.T) {
			scheduleOnTwoNodes(t, "", text+limit).checkAbsent(t, "svc_lrm_delete")
		})
	}
}
