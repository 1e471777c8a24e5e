// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"
)

func (c *cluster) checkNoNodeIsFenced() {
	c.t.Helper()
	c.pause(5 * time.Second)
	if c.fencings() > 0 {
		c.t.Errorf("a healthy node was fenced:\n%s", c.run(1, "crm_mon -1rf"))
	}
}

// withoutSoftwareOn returns a copy of the given agent script that reports "not installed" on the given node.
func withoutSoftwareOn(node, agent string) string {
	return strings.Replace(agent, "case $1", "[ $node != "+node+" -o $1 = meta-data ] || exit 5\ncase $1", 1)
}

// This test checks that a monitor for the Stopped role does not run on a node until the probe there has finished.
// The service is running on node3, so such a monitor would fail and get node3 fenced.
func TestMonitorForStoppedRoleWaitsForProbe(t *testing.T) {
	for _, title := range []string{"managed refresh", "unmanaged refresh", "unmanaged restart"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op monitor interval=3s role=Stopped on-fail=fence"+preferNode3)
			if strings.HasPrefix(title, "unmanaged") {
				c.run(1, "crm resource unmanage svc")
				c.awaitIdle(1)
			}
			if strings.HasSuffix(title, "refresh") {
				c.run(1, "crm resource refresh svc")
			} else {
				handoverFaults["restart"](c)
			}
			c.checkNoNodeIsFenced()
		})
	}
}

// This test checks that a monitor for the Stopped role does not get a node fenced if the resource agent reports
// "not installed" on that node.
func TestMissingSoftwareDoesNotFailStoppedRoleMonitor(t *testing.T) {
	const monitor = "op monitor interval=3s role=Stopped"
	for title, config := range map[string]string{
		"control":      "",
		"probed":       monitor,
		"never probed": monitor + "\nlocation away svc resource-discovery=never -inf: node2",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.write("ocf/test/hooked", 0o755, withoutSoftwareOn("node2", c.read("ocf/test/hooked")))
			c.loadConfig(1, hookedService+config+preferNode3)
			c.checkNoNodeIsFenced()
		})
	}
}

// This test checks that changing a parameter of an unmanaged service does not get its node fenced. The service
// keeps running with the old value, so a monitor with the new value would report that the service is not running.
func TestParameterChangeOfUnmanagedServiceCausesNoFencing(t *testing.T) {
	for title, setting := range map[string]string{"maintenance": "maintenance=true", "unmanaged": "is-managed=false"} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, service+" op monitor interval=2s on-fail=fence"+preferNode3)
			option, value, _ := strings.Cut(setting, "=")
			c.run(1, "crm_resource -r svc --meta -p "+option+" -v "+value)
			c.awaitIdle(1)
			c.run(1, "crm_resource -r svc -p mark -v other")
			c.pause(3 * time.Second)
			c.run(1, "crm_resource -r svc --meta -d "+option)
			c.checkNoNodeIsFenced()
		})
	}
}
