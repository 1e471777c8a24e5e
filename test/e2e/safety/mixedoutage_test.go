// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// afterCIBOutageBegins calls the given test function on two clusters. In the first cluster, all nodes run this
// build. In the second cluster, the idle node3 runs the latest release instead. When the function is called, node1
// is the DC, node2 runs an unmanaged service, and the CIB daemon of node2 has just been killed.
func afterCIBOutageBegins(t *testing.T, test func(t *testing.T, c *cluster)) {
	bins := map[string]string{"all upgraded": currentPrograms(t), "one idle older node": releasePrograms(t)}
	t.Parallel()
	for title, bin := range bins {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 3000")
			c.start(1)
			c.awaitFirstDC()
			c.startWithSeparateDaemon(2, "cibd")
			c.startFrom(bin, 3)
			c.awaitOnline(1, 2, 3)
			c.awaitOutput(1, "crm_mon -1", "Current DC: node1")
			c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\n"+
				"location home svc 100: node2\nlocation switch-home switch inf: node1")
			c.awaitService(2)
			c.run(1, "crm_resource -r svc --meta -p is-managed -v false")
			c.awaitIdle(1)
			c.signal(2, "cibd", syscall.SIGKILL)
			test(t, c)
		})
	}
}

// This test checks that the cluster status reports an outage of a node's CIB daemon. A node that runs only unmanaged
// resources does not leave the cluster during such an outage, so the status is the only sign of the problem.
func TestStatusShowsCIBOutageOfUpgradedNode(t *testing.T) {
	afterCIBOutageBegins(t, func(_ *testing.T, c *cluster) {
		c.awaitOutput(1, "crm_mon -1", "Unusable Daemons")
	})
}

// This test checks that a failure is not overlooked while the CIB daemon of node2 is down. An administrator makes
// the service managed again during the outage, and the service then fails. Node2 cannot record the failure. The
// status must show a problem unless the service is already running again, and the service must eventually be
// recovered.
func TestFailureDuringCIBOutageIsNotOverlooked(t *testing.T) {
	afterCIBOutageBegins(t, func(t *testing.T, c *cluster) {
		c.pause(3 * time.Second)
		c.run(1, "crm_resource -r svc --meta -p is-managed -v true")
		c.pause(3 * time.Second)
		c.check(os.Remove(c.path("active-node2")))
		lab.Until(t, 2*limit, "the failure is recovered or shown", func() error {
			if c.fencings() > 0 {
				c.powerOff(2)
			}
			status := c.run(1, "crm_mon -1rf")
			isShown := func(text string) bool { return strings.Contains(status, text) }
			if len(c.activeNodes()) > 0 || isShown("Unusable") || isShown("FAILED") || isShown("Failed") || isShown("Blocked") {
				return nil
			}
			return errors.New("the service runs nowhere, and the status is:\n" + status)
		})
		lab.Until(t, limit, "the service is recovered", func() error {
			if c.fencings() > 0 {
				c.powerOff(2)
			}
			return c.runsOn(1, 3)()
		})
	})
}
