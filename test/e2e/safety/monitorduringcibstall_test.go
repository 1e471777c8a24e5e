// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that a healthy service survives a stall of cibd that ends before the supervisor kills the daemon. Like
// that of the openstack-floating-ip agent, the monitor needs an attribute, and deletes another one before it reports "not
// running". In the control case, cibd stalls on another node.
func TestShortStallOfCIBDaemonDoesNotFailAMonitor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t, "token: 5000")
		c.addToMonitor("tool attrd_updater -N $node -n state -Q || { tool attrd_updater -n address -D; exit 7; }")
		c.runServiceOn(2)
		stalled := 3
		if faulty {
			stalled = 2
		}
		c.holdMonitor(func() { c.signalProcesses(stalled, "cibd", syscall.SIGSTOP) })
		c.pause(7 * time.Second)
		c.signalProcesses(stalled, "cibd", syscall.SIGCONT)
		c.pause(12 * time.Second)
		c.checkServiceWasNotStopped()
	})
}
