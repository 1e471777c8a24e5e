// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"
)

// The idle node1 is stopped during a maintenance, which then ends. Later the other nodes lose power, and node3 stays off.
// Node1 boots first, with its outdated CIB. The cluster is not in maintenance mode, so SBD must fence node3. In the control,
// node1 is stopped after the maintenance.
func TestOutdatedMaintenanceModeDoesNotBlockSBDFencing(t *testing.T) {
	bin := fakeWatchdogPrograms(t)
	withControl(t, func(t *testing.T, missesTheEnd bool) {
		c := newSBDCluster(t, bin, 3, []string{"a"})
		c.run(2, "crm -w maintenance on")
		if !missesTheEnd {
			c.run(2, "crm -w maintenance off")
		}
		c.stopPacemaker(1)
		c.signal(1, "messagingd", syscall.SIGTERM)
		c.run(2, "crm -w maintenance off")
		c.awaitIdle(2)
		c.powerOff(1, 2, 3)
		c.boot(1)
		c.pause(5 * time.Second)
		c.boot(2)
		c.awaitOnline(1, 2)
		for end := time.Now().Add(45 * time.Second); len(c.activeNodes()) == 0; c.pause(time.Second) {
			if time.Now().After(end) {
				t.Fatalf("the service was not recovered:\n%s%s", c.run(1, "crm_mon -1"), c.run(1, "cibadmin -Q -o nodes"))
			}
		}
	})
}
