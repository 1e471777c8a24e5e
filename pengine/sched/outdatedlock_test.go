// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

// This test checks that the scheduler does not clear a shutdown lock while the resource may
// still be active on the locked node. Clearing the lock deletes the resource's history on that
// node, so the cluster would forget that the resource may be running there.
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
