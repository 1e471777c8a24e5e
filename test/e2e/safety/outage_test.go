// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

func TestNodeWithoutCIBDaemonFollowsMaintenanceMode(t *testing.T) {
	c := newCluster(t, 3)
	c.start(1, 2)
	c.startWithSeparateDaemon(3, "cibd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, noFencing+service+preferNode3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.signal(3, "cibd", syscall.SIGTERM)
	c.run(1, "crm_attribute --name maintenance-mode --update true")
	lab.For(t, 25*time.Second, "the service stays on its node", c.runsOn(3))
	c.run(1, "crm_attribute --name maintenance-mode --update false")
	c.awaitService(1, 2)
}
