// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a node is listed only once after it rejoins with the same name but a new node ID. Commands
// that use the name must apply to the node with the new ID.
func TestNodeIsListedOnceAfterIDChange(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 3)
	c.configure(c.Node(1), noFencing, dummy("solo"))
	one, three := c.Node(1), c.Node(3)
	c.stop(three)
	conf := strings.Replace(lab.CorosyncConf(3), "nodeid: 3", "nodeid: 13", 1)
	for _, n := range c.members() {
		c.configureNode(n, conf)
	}
	c.run(one, "corosync-cfgtool", "-R")
	c.start(three)
	c.awaitOnline(c.members()...)
	c.awaitIdle()
	once := func(s *lab.Status) error {
		var found []lab.NodeStatus
		for _, n := range s.Nodes {
			if n.Name == three.Name {
				found = append(found, n)
			}
		}
		if len(found) != 1 {
			return fmt.Errorf("%s is listed %d times: %+v", three.Name, len(found), found)
		}
		return nil
	}
	s, err := one.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := once(s); err != nil {
		t.Error(err)
	}
	c.run(one, "crm_standby", "-v", "on", "-N", three.Name)
	c.awaitStatus(one, settleTimeout, "the node with the new ID is in standby", func(s *lab.Status) error {
		for _, n := range s.Nodes {
			if n.Name == three.Name && n.Online && n.Standby {
				return nil
			}
		}
		return fmt.Errorf("nodes %+v", s.Nodes)
	})
	c.run(three, "systemctl", "stop", "quorate.target")
}
