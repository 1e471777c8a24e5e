// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"testing"
	"time"
)

// This test checks that the cluster does not rely on a watchdog that was disarmed by "crm
// cluster stop --all". The DC runs an unmanaged service, which stays active when the cluster
// stops. Each case makes the service unmanaged in a different way. Only the other two nodes
// start again, and an administrator then makes the service managed. The service must not run
// on two nodes.
func TestDisarmedWatchdogIsNotTrustedWithUnmanagedService(t *testing.T) {
	const manage = "crm resource manage svc"
	bin := programsWithHostTools(t)
	for title, tt := range map[string]struct {
		release []string
		restore string
	}{
		"control":               {[]string{"crm resource unmanage svc"}, manage},
		"misspelled is-managed": {[]string{"crm_resource -r svc --meta -p is-managed -v flase"}, manage},
		"orphan": {
			[]string{"crm_attribute -n stop-orphan-resources -v false", "crm configure delete home", "crm_resource --delete -r svc -t primitive"},
			"crm -F configure " + service,
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithHostTools(t, bin, 1)
			dc := c.currentDC()
			a, b := dc%3+1, (dc+1)%3+1
			c.loadConfig(1, "location home svc 100: "+name(dc)+"\nlocation second app 100: "+name(dc))
			c.awaitService(dc)
			c.awaitIdle(1)
			c.loadConfig(1, "rsc_defaults resource-stickiness=100")
			for _, command := range tt.release {
				c.run(1, command)
			}
			c.awaitIdle(1)
			c.check(c.runsOn(dc)())
			c.write("slow-stop", 0o644, "2")
			c.run(a, "crm cluster stop -y --all")
			c.checkStoppedUnarmed(dc)
			c.startAsUnits(a, b)
			c.awaitOnline(a, b)
			c.run(a, tt.restore)
			c.checkOneInstanceWithWatchdogs(3, 50*time.Second)
		})
	}
}

// This test checks that "crm cluster stop --all" leaves no watchdog armed if services stay active and one node is
// already down.
func TestClusterStopWithAbsentNodeResetsNoNode(t *testing.T) {
	bin := programsWithHostTools(t)
	for title, tt := range map[string]struct {
		command string
		crashes bool
	}{
		"stopped node and maintenance mode":    {"crm maintenance on", false},
		"stopped node and node in maintenance": {"crm node maintenance node1", false},
		"lost node and maintenance mode":       {"crm maintenance on", true},
		"lost node and unmanaged resource":     {"crm resource unmanage svc", true},
		"stopped node and unmanaged resource":  {"crm resource unmanage svc", false},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithHostTools(t, bin, 1)
			c.write("slow-stop", 0o644, "2")
			c.run(1, tt.command)
			c.awaitIdle(1)
			if tt.crashes {
				c.powerOff(3)
				c.pause(15 * time.Second)
			} else {
				c.run(1, "crm cluster stop -y node3")
			}
			c.awaitIdle(1)
			c.run(2, "crm cluster stop -y --all")
			c.checkStoppedUnarmed(1)
			c.checkStoppedUnarmed(2)
		})
	}
}
