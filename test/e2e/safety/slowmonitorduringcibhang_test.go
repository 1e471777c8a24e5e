// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// This test checks that a hang of cibd does not time out a slow monitor that can do without the CIB. The monitor has the
// recommended timeout of 30 s and needs 20 s for its own check. It also updates an attribute, but ignores a failure of that
// update. In the control case, cibd hangs on another node.
func TestHangOfCIBDaemonDoesNotTimeOutASlowMonitor(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newHolderCluster(t, "token: 5000")
		c.addToMonitor("if rm slow-check 2>/dev/null; then tool attrd_updater -n state -v 1; sleep 20; fi")
		c.loadConfig(1, service+" op monitor interval=5s timeout=30s\nlocation here svc 200: node2")
		c.awaitService(2)
		c.awaitIdle(1)
		hung := 3
		if faulty {
			hung = 2
		}
		c.holdMonitor(func() {
			c.write("slow-check", 0o644, "")
			c.signalProcesses(hung, "cibd", syscall.SIGSTOP)
		})
		c.pause(36 * time.Second)
		c.checkServiceWasNotStopped()
	})
}
