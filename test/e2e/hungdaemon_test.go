// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that long ring timeouts do not delay the restart of a hung daemon. The controller would otherwise
// give up on the daemon first, and have its node fenced.
func TestHungDaemonIsRestartedDespiteLongRingTimeouts(t *testing.T) {
	t.Parallel()
	c := startWithTotem(t, "token: 30000", "consensus: 36000")
	active := c.startWeb(options{"stonith-enabled": "true"}, fenceDevice)
	for _, name := range []string{"lrmd", "cibd"} {
		c.awaitIdle()
		// Daemons that started before messagingd learn the tolerance with their first ping, and an outage ends after 5 s.
		c.checkStaysOn(active, 8*time.Second)
		show := []string{"systemctl", "show", "--property=MainPID", "--value", "quorate-" + name}
		hung := c.run(active, show...)
		active.Signal(name, syscall.SIGSTOP)
		lab.Until(t, time.Minute, name+" is restarted", func() error {
			if records := c.Fence().Records(); len(records) > 0 {
				t.Fatalf("the node was fenced before %s was restarted: %v", name, records)
			}
			if r := c.try(active, show...); r.Code != 0 || r.Stdout == hung {
				return fmt.Errorf("the hung process is still there: %v", r)
			}
			return nil
		})
		c.awaitMessagingLog(active, "daemon="+name)
	}
	c.checkStaysOn(active, 10*time.Second)
	c.awaitOnline(c.members()...)
	if records := c.Fence().Records(); len(records) > 0 {
		t.Errorf("the node was fenced: %v", records)
	}
}
