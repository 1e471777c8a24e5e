// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that maintenance mode pauses a monitor that was requested just before the maintenance began. A
// daemon on the monitor's node stalls for two seconds, so the monitor's "pending" entry reaches the CIB only after the
// maintenance has begun. The monitor has a start delay, so the DC does not wait for the monitor's result.
func TestMaintenancePausesMonitorWithLatePendingRecord(t *testing.T) {
	for title, tc := range map[string]struct{ daemon, delay string }{
		"control":        {"", "10s"},
		"no start delay": {"crmd", "0"},
		"crmd":           {"crmd", "10s"},
		"cibd":           {"cibd", "10s"},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
			// Start node3 last to keep it from becoming the DC. The test stalls node3, and a stalled DC would not
			// request any actions.
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.start(3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+hookedService+"on-fail=fence start-delay="+tc.delay+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			signal := func(sig syscall.Signal) {
				if tc.daemon != "" {
					c.signalDaemonOfNode3(tc.daemon, sig)
				}
			}
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			signal(syscall.SIGSTOP)
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.pause(time.Second)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.pause(time.Second)
			signal(syscall.SIGCONT)
			c.pause(4 * time.Second)
			c.check(os.Remove(c.path("active-node3")))
			c.pause(14 * time.Second)
			c.write("active-node3", 0o644, "")
			c.pause(3 * time.Second)
			status := c.run(1, "crm_mon -1f")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.pause(5 * time.Second)
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced; the status before the end of the maintenance was:\n%s", status)
			}
		})
	}
}
