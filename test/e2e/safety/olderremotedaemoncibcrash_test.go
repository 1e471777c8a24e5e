// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// This test checks that a crash of cibd on a connection's holder does not restart a healthy service on a remote node whose
// tools have been upgraded, but whose older remote daemon still runs. The service's monitor needs a transient attribute.
// In the control case, cibd crashes on a node that holds no connection.
func TestCrashOfHoldersCIBDaemonDoesNotFailAMonitorUnderOlderRemoteDaemon(t *testing.T) {
	old := releasePrograms(t)
	withControl(t, func(t *testing.T, faulty bool) {
		c := startWithRemoteDaemon(t, remoteDaemonIn(old), "token: 5000")
		c.addToMonitor(filepath.Join(c.bin, "quorate") + " attrd_updater -N $node -n state -Q 2>>tools.log || exit 7")
		c.loadConfig(1, fenceDevice+explicitConnection+"op monitor interval=30s timeout=60s\nlocation holder node4 100: node2")
		c.awaitIdle(1)
		c.runServiceOn(4)
		crashed := 3
		if faulty {
			crashed = 2
		}
		c.holdMonitor(func() { c.signalProcesses(crashed, "cibd", syscall.SIGKILL) })
		c.pause(12 * time.Second)
		c.checkServiceWasNotStopped()
	})
}
