// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that, with "two_node: 1", the surviving node keeps quorum and takes over the resources.
func TestSurvivorKeepsQuorumInTwoNodeMode(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 2, "two_node: 1")
	active := c.startWeb(noFencing)
	if out := c.run(active, "corosync-quorumtool", "-s"); !strings.Contains(out, "2Node") || !strings.Contains(out, "WaitForAll") {
		t.Errorf("corosync-quorumtool -s does not show the 2Node and WaitForAll flags:\n%s", out)
	}
	active.Kill()
	to := c.awaitMove(active, settleTimeout)
	c.awaitStatus(to, settleTimeout, "the group runs on the surviving node", func(s *lab.Status) error {
		if !s.Summary.DC.Quorum {
			return errors.New("the node does not have quorum")
		}
		return webRunsOn(to)(s)
	})
	// Because of wait_for_all, a node that boots alone must not start resources until it has seen its peer.
	to.Kill()
	c.boot(active)
	lab.For(t, 5*time.Second, "nothing starts on a node that has not seen the other", c.notHeld(addressThing))
	c.boot(to)
	c.awaitOnline(c.members()...)
	c.awaitWebNode(settleTimeout)
}

// This test checks that the survivor of a two-node cluster loses quorum if the option two_node is not set. After
// no-quorum-policy=ignore is set, the survivor must run the web group despite the lack of quorum.
func TestSurvivorRunsResourcesWhenQuorumIsIgnored(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 2)
	active := c.startWeb(noFencing)
	left := c.otherNode(active)
	active.Kill()
	c.awaitStatus(left, settleTimeout, "no quorum", func(s *lab.Status) error {
		if s.Summary.DC.Quorum || !s.Summary.DC.Present {
			return errors.New("the node has quorum or has no DC")
		}
		return s.Stopped("webip")
	})
	if out := c.run(left, "crm_mon", "-1r"); !strings.Contains(out, "partition WITHOUT quorum") ||
		!strings.Contains(out, "webip\t(ocf:heartbeat:IPaddr2):\t Stopped") {
		t.Errorf("crm_mon -1r:\n%s", out)
	}
	c.run(left, "crm_attribute", "-n", "no-quorum-policy", "-v", "ignore")
	if to := c.awaitMove(active, settleTimeout); to != left {
		t.Errorf("the group is on %s", to.Name)
	}
	c.boot(active)
	c.awaitOnline(c.members()...)
	c.awaitWebNode(settleTimeout)
}
