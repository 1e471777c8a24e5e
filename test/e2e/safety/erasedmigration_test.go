// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A heldMigration is a live migration that the test has paused. The migrate_to action has begun, but has not moved
// the service yet. Neither the source nor the target is the DC.
type heldMigration struct {
	*cluster
	dc, source, target int
}

// beginHeldMigration starts three nodes and begins a live migration. The migrate_to action will exit with the given
// code.
func beginHeldMigration(t *testing.T, exitCode string) heldMigration {
	c := newCluster(t, 3, "token: 5000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	for node := 1; node <= 3; node++ {
		c.startWithSeparateDaemon(node, "lrmd")
	}
	c.awaitOnline(1, 2, 3)
	dc := c.currentDC()
	m := heldMigration{cluster: c, dc: dc, source: 1 + dc%3, target: 1 + (dc+1)%3}
	c.loadConfig(dc, fenceDevice+hookedService+"op migrate_to timeout=90s meta allow-migrate=true\n"+
		"location home svc 100: "+name(m.source))
	c.awaitService(m.source)
	c.awaitIdle(dc)
	c.write("hook-migrate_to-"+name(m.source), 0o644,
		fmt.Sprintf("%s; mv active-$node active-%s; exit %s", awaitResume, name(m.target), exitCode))
	m.prefer(m.target)
	c.awaitCreation("ran-migrate_to-" + name(m.source))
	return m
}

func (m heldMigration) prefer(node int) { m.loadConfig(m.dc, "location home svc 100: "+name(node)) }

// deliver resumes the paused migrate_to action, and waits until the service has arrived on the target.
func (m heldMigration) deliver() {
	m.write("resume", 0o644, "")
	m.awaitCreation("active-" + name(m.target))
	m.pause(500 * time.Millisecond)
}

// checkEndsOnlyOn waits until the service runs on a node, and checks that it runs nowhere else.
func (m heldMigration) checkEndsOnlyOn(node int) {
	m.t.Helper()
	m.awaitCreation("active-" + name(node))
	m.awaitIdle(node)
	if err := m.runsOn(node)(); err != nil {
		m.t.Errorf("%v\nsource: %d, target: %d, actions: %q\n%s",
			err, m.source, m.target, m.read("actions.log"), m.run(node, "crm_mon -1f"))
	}
}

// This test checks that a new DC does not start a second copy of a service whose migration record was erased. A
// live migration moves the service to the target, but the DC fails before it can react. The migration is erased
// from the history of the source before a new DC takes over. The new DC must still probe the target before it
// starts the service on another node.
func TestNewDCProbesTargetDespiteErasedMigrationHistory(t *testing.T) {
	for title, tc := range map[string]struct{ dcFault, erasure, exitCode string }{
		"control with refresh only":       {"", "refresh", "0"},
		"control with cleanup only":       {"", "cleanup", "1"},
		"control with restart only":       {"", "restart", "0"},
		"control with hang only":          {"hang", "", "0"},
		"hang and refresh":                {"hang", "refresh", "0"},
		"hang and cleanup":                {"hang", "cleanup", "1"},
		"hang and executor restart":       {"hang", "restart", "0"},
		"power loss and refresh":          {"power loss", "refresh", "0"},
		"power loss and executor restart": {"power loss", "restart", "0"},
	} {
		t.Run(title, func(t *testing.T) {
			m := beginHeldMigration(t, tc.exitCode)
			m.prefer(m.source) // The administrator reverts the move.
			m.pause(2 * time.Second)
			switch tc.dcFault {
			case "hang":
				m.signalProcesses(m.dc, "crmd", syscall.SIGSTOP)
			case "power loss":
				m.powerOff(m.dc)
			}
			m.deliver()
			m.eraseHistoryOfService(m.source, tc.erasure)
			m.checkEndsOnlyOn(m.source)
		})
	}
}

// This test checks that the target of a live migration is probed even if the target's controller misses the DC's
// request. The test erases the migration from the operation history of the source. To trigger a new probe, the DC
// then asks the target to erase its history too. The target's controller hangs, and is restarted before it has
// read that request. The restarted controller restores the old history, which says that the service is stopped on
// the target. The DC must not rely on that history.
func TestMigrationTargetIsProbedAfterControllerHang(t *testing.T) {
	for title, tc := range map[string]struct {
		hangs   bool
		erasure string
	}{
		"control with refresh only":    {false, "refresh"},
		"control with power loss only": {false, "power loss"},
		"control with hang only":       {true, ""},
		"hang and refresh":             {true, "refresh"},
		"hang and power loss":          {true, "power loss"},
	} {
		t.Run(title, func(t *testing.T) {
			m := beginHeldMigration(t, "0")
			m.prefer(m.dc)
			m.pause(2 * time.Second)
			if tc.hangs {
				m.signalProcesses(m.target, "crmd", syscall.SIGSTOP)
			}
			m.deliver()
			if tc.erasure == "power loss" {
				m.powerOff(m.source)
			} else {
				m.eraseHistoryOfService(m.source, tc.erasure)
			}
			m.checkEndsOnlyOn(m.dc)
		})
	}
}

// This test checks that the target of a live migration is probed even if its executor is down when the DC asks for
// the probe. The executor then restarts with its old results, which say that the service is stopped.
func TestMigrationTargetIsProbedAfterExecutorCrash(t *testing.T) {
	m := beginHeldMigration(t, "0")
	m.prefer(m.dc)
	m.pause(2 * time.Second)
	m.signal(m.target, "lrmd", syscall.SIGKILL)
	m.deliver()
	m.eraseHistoryOfService(m.source, "refresh")
	m.pause(3 * time.Second)
	m.startDaemons(m.target, "lrmd")
	m.checkEndsOnlyOn(m.dc)
}

// eraseHistoryOfService erases the history of the service on a node. The method is "refresh" or "cleanup", which
// run crm_resource, or "restart", which restarts the executor.
func (c *cluster) eraseHistoryOfService(node int, method string) {
	switch method {
	case "restart":
		c.signal(node, "lrmd", syscall.SIGTERM)
		c.startDaemons(node, "lrmd")
	case "refresh", "cleanup":
		c.run(node, "crm_resource --"+method+" -r svc -N "+name(node))
	}
}
