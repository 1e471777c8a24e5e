// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// reportingAgent manages a fake service that is always healthy. Like ethmonitor and mysql, it sets a transient
// attribute in each monitor, and deletes the attribute in its stop. The attribute's value never changes. If the file
// "silent" exists, the agent leaves the attribute alone. The stop waits as long as the file "hold-stop" exists.
const reportingAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
echo "$1 $node" >>actions.log
report() { [ -e silent ] || "$QUORATE_PROGRAM" attrd_updater -n healthy "$@"; return 0; }
case $1 in
meta-data) echo '<resource-agent name="reporting"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node ;;
stop) while [ -e hold-stop ]; do sleep 0.1; done; rm -f active-$node; report -D ;;
monitor) [ -e active-$node ] || exit 7; report -v 1 ;;
esac
`

// newReportingCluster starts three nodes, and runs reportingAgent on node1 with the default timeouts. The token
// timeout is 30 s, which is common on cloud machines.
func newReportingCluster(t *testing.T, setsAttribute bool) *cluster {
	c := newCluster(t, 3, "token: 30000")
	c.write("ocf/test/reporting", 0o755, strings.ReplaceAll(reportingAgent, "@DIR@", c.dir))
	if !setsAttribute {
		c.write("silent", 0o644, "")
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice+"primitive svc ocf:test:reporting op monitor interval=2s\nlocation home svc 100: node1")
	c.awaitService(1)
	c.awaitIdle(1)
	return c
}

// loseNode3 powers node3 off, and waits until the cluster has fenced it and has had time to react. The node's packets
// are dropped first, because a machine without power does not answer with ICMP errors.
func (c *cluster) loseNode3(afterLoss func()) {
	c.dropPackets("ip daddr 127.0.0.13")
	c.powerOff(3)
	afterLoss()
	lab.Until(c.t, 2*limit, "node3 is fenced", func() error {
		if c.fencings() == 0 {
			return errors.New("not yet")
		}
		return nil
	})
	c.pause(8 * time.Second)
}

// This test checks that the loss of an idle node does not restart a healthy service on another node. The service's
// monitor sets a transient attribute while the ring waits for the lost node. In the control case, the monitor sets no
// attribute.
func TestLossOfAnotherNodeDoesNotFailAMonitorThatSetsAnAttribute(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newReportingCluster(t, faulty)
		c.loseNode3(func() {})
		if strings.Contains(c.read("actions.log"), "stop node1") {
			t.Errorf("the healthy service on node1 was stopped:\n%s", c.run(2, "crm_mon -1f"))
		}
	})
}

// This test checks that the loss of an idle node does not get a healthy node fenced. The healthy node is stopping a
// service at that moment, and the stop ends by deleting a transient attribute. In the control case, the stop deletes no
// attribute.
func TestLossOfAnotherNodeDoesNotFailAStopThatDeletesAnAttribute(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := newReportingCluster(t, faulty)
		c.write("hold-stop", 0o644, "")
		c.run(1, "crm resource stop svc")
		lab.Until(t, limit, "the stop has begun", c.fileContains("actions.log", "stop node1"))
		c.loseNode3(func() { c.check(os.Remove(c.path("hold-stop"))) })
		if history := c.run(2, "stonith_admin --history node1"); strings.Contains(history, "node1") {
			t.Errorf("the healthy node1 was fenced:\n%s\n%s", history, c.run(2, "crm_mon -1f"))
		}
	})
}
