// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a reload of corosync.conf applies to all nodes or to none, and does not interrupt the
// service. First, the file is invalid on one node, and the reload must fail with the file's name and the line
// number. A second reload adds a node and changes the authentication key. Finally, the added node is removed
// again.
func TestReloadChangesAllNodesOrNone(t *testing.T) {
	t.Parallel()
	c := startedCluster(t, 2)
	active := c.startWeb(noFencing)
	client := c.Fetch(floatingIP)
	defer client.Stop()
	one, two, three := c.Node(1), c.Node(2), c.Node(3)
	expects := func(votes int, nodes ...*lab.Node) {
		t.Helper()
		want := fmt.Sprintf("Expected votes:   %d\n", votes)
		for _, n := range nodes {
			if out := c.run(n, "corosync-quorumtool", "-s"); !strings.Contains(out, want) {
				t.Errorf("%s does not expect %d votes:\n%s", n.Name, votes, out)
			}
		}
	}

	conf := lab.CorosyncConf(3)
	c.configureNode(one, conf)
	c.configureNode(two, strings.Replace(conf, "nodeid: 3", "nodeid: three", 1))
	r := c.try(one, "corosync-cfgtool", "-R")
	reason := regexp.MustCompile(`(?m)^ERROR from reload: node 2: parser error: /etc/corosync/corosync\.conf:\d+: .*"three" was given`)
	if r.Code != 1 || !reason.MatchString(r.Stdout) {
		t.Errorf("a reload with an invalid file on node2 was not rejected as expected: %v", r)
	}
	expects(2, one, two)

	c.key = lab.NewKey()
	c.configureNode(one, conf)
	c.configureNode(two, conf)
	begin := time.Now()
	if out := c.run(two, "corosync-cfgtool", "-R"); !strings.Contains(out, "Done\n") {
		t.Errorf("the reload printed %q, want Done", out)
	}
	c.logMeasurement("reload that adds a node and changes the key", time.Since(begin))
	expects(3, one, two)

	c.size = 3
	c.configureNode(three, conf)
	c.boot(three)
	c.awaitOnline(one, two, three)
	expects(3, one, two, three)

	r = c.try(three, "corosync-cfgtool", "-R")
	if r.Code != 0 {
		t.Errorf("a reload without changes failed: %v", r)
	}
	conf = lab.CorosyncConf(2)
	for _, n := range c.members() {
		c.configureNode(n, conf)
	}
	r = c.try(one, "corosync-cfgtool", "-R")
	if r.Code != 1 || !strings.Contains(r.Stdout, "node 3 is missing from the new nodelist but is still a member of the ring: stop it first") {
		t.Errorf("removing a running node from the nodelist was not rejected as expected: %v", r)
	}
	c.stop(three)
	c.run(one, "corosync-cfgtool", "-R")
	expects(2, one, two)
	c.awaitStatus(one, settleTimeout, "the group is still on its original node", webRunsOn(active))
	if o := client.Longest(); o.Duration() > time.Second {
		t.Errorf("the service was interrupted during the reloads: %v", o)
	}
}
