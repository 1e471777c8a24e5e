// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import "testing"

func TestInstanceIsMonitoredWhilePromotionIsBlocked(t *testing.T) {
	const config = `clone c meta.promotable=true meta.clone-max=1
  primitive p op.monitor=10s
primitive base meta.target-role=Stopped
location home c n1 100
order o base c then-action=promote
ran n1 base stop
ran n2 base stop
ran n2 p stop
`
	const node, monitor = "transient.master-p=5", "p_monitor_10000@n1"
	t.Run("the monitor is kept", func(t *testing.T) {
		scheduleOnTwoNodes(t, node, config+"ran n1 p start\nran n1 p monitor interval=10s").checkAbsent(t, "p_")
	})
	t.Run("a missing monitor starts", func(t *testing.T) {
		w := scheduleOnTwoNodes(t, node, config+"ran n1 p start")
		if _, starts := w[monitor]; !starts {
			t.Errorf("the monitor does not start in %v", w)
		}
	})
}

func TestFailureOfStatusOperationTriggersRecovery(t *testing.T) {
	w := scheduleOnTwoNodes(t, "", "primitive p op.status=10s\nran n2 p stop\nran n1 p start\nran n1 p status interval=10s rc=1")
	if _, stops := w["p_stop_0@n1"]; !stops {
		t.Errorf("the resource is not stopped in %v", w)
	}
}
