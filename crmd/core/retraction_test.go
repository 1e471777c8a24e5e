// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// The other nodes have stopped their stacks in maintenance mode, but their messaging daemons still vote. The last node
// therefore has quorum, although its CIB daemon may refuse to change the configuration without the other replicas.
func TestLastNodeReleasesItsSBDWatcherIfTheCIBRefusesTheRetraction(t *testing.T) {
	for name, tt := range map[string]struct {
		size    int
		refuses bool
	}{
		"accepted":          {size: 3},
		"refused":           {size: 3, refuses: true},
		"two_node, refused": {size: 2, refuses: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := sbdClusterWithIdleNode2(t, tt.size, "false")
			last := c.nodes[0]
			c.prefer(last)
			last.changeOption("maintenance-mode", "true")
			c.runFor(5 * time.Second)
			for _, n := range c.nodes[1:] {
				n.shutDown()
				c.waitFor("the exit", time.Minute, n.hasLeft)
			}
			c.runFor(5 * time.Second)
			c.dropWrite = func(_ *simNode, req cib.Request) bool { return tt.refuses && req.Section == "nodes" }
			last.shutDown()
			if c.waitFor("the last exit", time.Minute, last.hasLeft); !last.sbd.vacated {
				t.Errorf("%s has kept its SBD watcher, and will be reset", last.name)
			}
		})
	}
}
