// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"testing"
)

// This test runs the commands from three pages of the manual: prerequisites, concepts and maintenance. Each page builds
// on the previous one, so the test runs them in that order on one cluster. The commands need an ssh server, which is
// one of the lab's optional packages.
func TestCommandsInGuidesWork(t *testing.T) {
	t.Parallel()
	needServers(t)
	c := startedCluster(t, 3)
	c.configure(c.Node(1), options{}, fenceDevice)
	c.setUpSSH()
	for i, n := range c.members() {
		// The lab has only one network, so add a second subnet on that network to serve as the cluster's second
		// link.
		c.run(n, "ip", "address", "add", fmt.Sprintf("203.0.113.%d/24", 11+i), "dev", "eth0")
	}
	for _, name := range []string{"prerequisites", "concepts", "maintenance"} {
		c.runManualPage(name)
	}
	if fenced := c.Fence().Records(); len(fenced) > 0 {
		t.Errorf("nodes were fenced although the pages cause no node failure: %v", fenced)
	}
}
