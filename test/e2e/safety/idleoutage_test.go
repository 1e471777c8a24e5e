// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// beyondWithdrawal is how long a test waits to see whether an idle node leaves the cluster. If
// one of its daemons stays down, an idle node normally leaves after a grace period.
// beyondWithdrawal is longer than that period.
const beyondWithdrawal = 25 * time.Second

// This test checks that a refresh fails while a node is unable to run the probe. In maintenance mode, an
// administrator moves the service by hand to node3, which the cluster considers idle. A daemon of node3 then
// stops. Once the daemon is running again, the refresh must succeed and find the service on node3.
func TestRefreshFailsWhileIdleNodeCannotProbe(t *testing.T) {
	for _, daemon := range []string{"cibd", "lrmd"} {
		t.Run(daemon, func(t *testing.T) {
			c := newClusterForOutage(t, daemon, service+" meta resource-stickiness=200\nlocation home svc 100: node1")
			c.awaitService(1)
			c.run(1, "crm -w maintenance on")
			c.check(os.Rename(c.path("active-node1"), c.path("active-node3")))
			c.signal(3, daemon, syscall.SIGTERM)
			c.checkNoFencing(beyondWithdrawal)
			if out, err := c.try(1, "crm resource refresh svc"); err == nil || !strings.Contains(out, "node3") {
				t.Fatalf("the refresh printed %q (error: %v), want a failure that names node3", out, err)
			}
			c.startDaemons(3, daemon)
			lab.Until(t, limit, "the refresh succeeds", func() error {
				_, err := c.try(1, "crm resource refresh svc")
				return err
			})
			c.run(1, "crm maintenance off")
			c.checkAtMostOneInstance(5 * time.Second)
			c.awaitService(3)
		})
	}
}

// This test checks that the cluster does not wait indefinitely for a start or a probe if a daemon is down on the
// action's node. A daemon of node3 stops while node3 is idle. Node3 stays in the cluster, because the configuration has
// an unmanaged resource. The cluster then needs to run a start or a probe on node3. Node3 must be fenced, and the
// service must run on node1.
func TestIdleNodeWithFailedDaemonDoesNotBlockRecovery(t *testing.T) {
	for action, send := range map[string]func(*cluster){
		"start": func(c *cluster) { c.run(1, "crm resource move svc node3") },
		"probe": func(c *cluster) {
			c.loadConfig(1, "primitive extra ocf:test:service params mark=extra\norder after Mandatory: svc extra")
			c.check(os.Remove(c.path("active-node1")))
		},
	} {
		for _, daemon := range []string{"cibd", "lrmd"} {
			t.Run(action+"/"+daemon, func(t *testing.T) {
				c := newClusterForOutage(t, daemon, service+" op monitor interval=1s\nlocation home svc 100: node1\n"+
					"primitive app ocf:test:service params mark=app meta is-managed=false")
				c.awaitService(1)
				c.signal(3, daemon, syscall.SIGTERM)
				c.checkNoFencing(beyondWithdrawal)
				c.write("hold-fencing", 0o644, "")
				send(c)
				lab.Until(t, limit, "the device runs", c.fileContains("fencing.log", "fenced"))
				c.powerOff(3)
				c.check(os.Remove(c.path("hold-fencing")))
				c.awaitService(1)
			})
		}
	}
}
