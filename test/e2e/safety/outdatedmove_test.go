// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

// This test checks that a command on a node with an outdated CIB does not remove a ban. The service is banned from
// node2 while node3 is stopped. During the next start of the cluster, an administrator runs "crm resource move
// --once" on node3 before any other node has started its cibd. In the control case, node3 stops only after the
// ban.
func TestMoveCommandOnNodeWithOutdatedCIBDoesNotRemoveABan(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+service+" meta resource-stickiness=100")
		if faulty {
			c.stop(3)
		}
		c.run(1, "crm resource ban svc node2")
		if !faulty {
			c.stop(3)
		}
		c.stop(2, 1)
		c.startDaemons(1, "messagingd")
		c.startDaemons(2, "messagingd")
		c.start(3)
		c.awaitOutput(3, "crm_node -q", "1")
		c.awaitOutput(3, "cibadmin -Q", "svc")
		done := make(chan struct{})
		go func() {
			defer close(done)
			out, err := c.try(3, "crm resource move svc node1 --once")
			t.Logf("crm printed %q (error: %v)", out, err)
		}()
		c.pause(2 * time.Second)
		for n := 1; n <= 2; n++ {
			c.startDaemons(n, strings.TrimPrefix(allDaemons, "messagingd,"))
		}
		<-done
		c.awaitOnline(1, 2, 3)
		if constraints := c.run(1, "cibadmin -Q -o constraints"); !strings.Contains(constraints, "cli-ban-svc-on-node2") {
			t.Errorf("the acknowledged ban is lost: %s", constraints)
		}
	})
}
