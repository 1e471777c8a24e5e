// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
)

// beginMigrationOnDisk starts three nodes with storage fencing, and begins a migration whose migrate_to is paused.
func beginMigrationOnDisk(t *testing.T) heldMigration {
	c := newCluster(t, 3, "token: 3000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	for node := 1; node <= 3; node++ {
		c.write(name(node)+"/usr/sbin/fence_disk", 0o755, strings.ReplaceAll(diskAgent, "@DIR@", c.dir))
	}
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	dc := c.currentDC()
	m := heldMigration{cluster: c, dc: dc, source: 1 + dc%3, target: 1 + (dc+1)%3}
	c.loadConfig(dc, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3" meta provides=unfencing
`+hookedService+"op migrate_to timeout=30s meta allow-migrate=true\nlocation home svc 100: "+name(m.source))
	c.awaitService(m.source)
	c.awaitIdle(dc)
	c.write("hook-migrate_to-"+name(m.source), 0o644, awaitResume)
	m.prefer(m.target)
	c.awaitCreation("ran-migrate_to-" + name(m.source))
	return m
}

// This test checks that a service does not start on a third node while a source that was cut off from storage can still
// complete its migration. The target is in standby, so the service has to wait for the timeout of migrate_to.
func TestMigrationCompletesAfterSourceIsCutOff(t *testing.T) {
	for title, tc := range map[string]struct{ arrives, restartsDC bool }{
		"never arrives":       {false, false},
		"arrives":             {true, false},
		"arrives with new DC": {true, true},
	} {
		t.Run(title, func(t *testing.T) {
			m := beginMigrationOnDisk(t)
			m.prefer(m.dc)
			m.run(m.dc, "crm_attribute -n standby -v on -N "+name(m.target))
			m.cutOffFromPeers(m.source)
			m.awaitOutput(m.dc, "crm_mon -1", "OFFLINE: [ "+name(m.source))
			m.awaitIdle(m.dc)
			if tc.restartsDC {
				m.signalProcesses(m.dc, "crmd", syscall.SIGKILL)
			}
			if tc.arrives {
				m.deliver()
			}
			m.checkRecoveryOn(m.dc)
		})
	}
}

// This test checks that a service is recovered on the target at once, and moves on after the timeout of migrate_to.
func TestServiceRecoversOnTargetOfOpenMigration(t *testing.T) {
	m := beginMigrationOnDisk(t)
	m.prefer(m.dc)
	m.cutOffFromPeers(m.source)
	m.awaitCreation("active-" + name(m.target))
	m.checkRecoveryOn(m.dc)
}

// checkRecoveryOn waits until the service runs on a node, and checks that it does not also run on the target.
func (m heldMigration) checkRecoveryOn(node int) {
	m.t.Helper()
	m.awaitCreation("active-" + name(node))
	m.awaitIdle(node)
	if len(m.matching("active-"+name(m.target))) > 0 {
		m.t.Errorf("the service runs on %s and %s:\n%s", name(node), name(m.target), m.read("actions.log"))
	}
}
