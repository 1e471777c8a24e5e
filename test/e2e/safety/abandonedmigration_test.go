// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a live migration cannot complete after its source has been cut off from storage. The agent's
// migrate_to waits for a command that moves the service. The source's executor dies and stays away, so the node is
// fenced once migrate_to has timed out, and the service is recovered on a third node. The command must be dead by
// then, even if it runs in a session of its own, as it does under "su -c" or "runuser -c".
func TestMigrationCommandDoesNotOutliveItsTimeoutIfExecutorDies(t *testing.T) {
	for _, tc := range []struct {
		name, prefix string
		executorDies bool
	}{
		{"control with same session", "", true},
		{"control with living executor", "setsid --wait ", false},
		{"own session", "setsid --wait ", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.dir))
			}
			c.start(1, 2)
			c.startWithSeparateDaemon(3, "lrmd")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing`+"\n"+
				hookedService+"op migrate_to timeout=10s meta allow-migrate=true"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			defer c.logActions()
			defer c.write("resume", 0o644, "")

			c.write("hook-migrate_to-node3", 0o644, tc.prefix+
				"sh -c 'touch migrating; until [ -e resume ]; do sleep 0.2; done; mv active-node3 active-node1'; exit")
			c.loadConfig(1, "location away svc 500: node1")
			c.awaitCreation("migrating")
			c.loadConfig(1, "location away svc 500: node2")
			if tc.executorDies {
				c.signal(3, "lrmd", syscall.SIGKILL)
			}
			c.awaitCreation("active-node2")
			c.write("resume", 0o644, "")
			c.pause(5 * time.Second)
			if c.hasFile("active-node1") && c.hasFile("active-node2") {
				t.Errorf("the service runs on node1 and node2; fencing log:\n%s", c.read("fencing.log"))
			}
		})
	}
}
