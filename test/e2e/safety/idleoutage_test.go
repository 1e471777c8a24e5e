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

// beyondWithdrawal is longer than the daemon outage after which an idle node leaves the cluster.
const beyondWithdrawal = 25 * time.Second

// An administrator moves a service by hand to the idle node3, and a daemon of node3 then fails. The refresh must fail
// until the daemon is back. It must then find the service.
func TestRefreshFailsUntilAnIdleNodeCanProbeAgain(t *testing.T) {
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

// The idle node3 stays in the cluster without one of its daemons, because another resource is unmanaged. The cluster must
// not keep waiting for an action that it sends there, whether that is a start or a probe.
func TestServiceIsRecoveredFromAnIdleNodeWithAFailedDaemon(t *testing.T) {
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
