// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a crash of cibd on a connection's holder does not restart a healthy service on a remote node whose
// tools have been upgraded, but whose older remote daemon still runs. The service's monitor needs a transient attribute.
// In the control case, cibd crashes on a node that holds no connection.
func TestCrashOfHoldersCIBDaemonDoesNotFailAMonitorUnderOlderRemoteDaemon(t *testing.T) {
	old := releasePrograms(t)
	withControl(t, func(t *testing.T, faulty bool) {
		c := newCluster(t, 3, "token: 5000")
		key := string(lab.NewKey())
		for n := 1; n <= 4; n++ {
			c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.dir))
			c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
		}
		c.addToMonitor(filepath.Join(c.bin, "quorate") + " attrd_updater -N $node -n state -Q 2>>tools.log || exit 7")
		c.start(1)
		c.spawn(4, filepath.Join(old, "remoted"), "-root", c.path("node4"), "-address", "127.0.0.14")
		c.awaitFirstDC()
		c.start(2, 3)
		c.awaitOnline(1, 2, 3)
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
