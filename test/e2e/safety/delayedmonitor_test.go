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

// This test checks that maintenance mode pauses a monitor that is still waiting for its start delay. The administrator
// stops the service by hand, and starts it again before the maintenance ends. A monitor that kept running would record
// a failure, and its on-fail policy would get the node fenced afterward.
func TestMaintenancePausesMonitorDuringStartDelay(t *testing.T) {
	begin := func(c *cluster) { c.run(1, "crm_attribute -n maintenance-mode -v true") }
	for title, enter := range map[string]func(*cluster){
		"monitor has run": func(c *cluster) {
			lab.Until(c.t, limit, "the monitor runs", func() error { return c.monitorCount(2) })
			c.pause(time.Second)
			begin(c)
		},
		"monitor is waiting": begin,
		"executor has crashed before": func(c *cluster) {
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.pause(3 * time.Second)
			begin(c)
		},
		"executor has crashed after first run": func(c *cluster) {
			lab.Until(c.t, limit, "the monitor runs", func() error { return c.monitorCount(2) })
			c.pause(time.Second)
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.pause(3 * time.Second)
			begin(c)
		},
		"executor is down": func(c *cluster) {
			c.signal(3, "lrmd", syscall.SIGKILL)
			begin(c)
			c.startDaemons(3, "lrmd")
		},
		"controller is restarting": func(c *cluster) {
			c.signalDaemonOfNode3("crmd", syscall.SIGSTOP)
			begin(c)
			c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.loadConfig(1, "primitive svc ocf:test:hooked op monitor interval=2s start-delay=15s on-fail=fence"+preferNode3)
			c.awaitService(3)
			c.pause(time.Second)
			enter(c)
			c.pause(4 * time.Second)
			c.check(os.Remove(c.path("active-node3")))
			c.pause(18 * time.Second)
			c.write("active-node3", 0o644, "")
			c.pause(3 * time.Second)
			status := c.run(1, "crm_mon -1f")
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.pause(5 * time.Second)
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced; the status before the end of the maintenance was:\n%s", status)
			}
		})
	}
}

// monitorCount returns an error unless node3 has run at least the given number of probes and monitors.
func (c *cluster) monitorCount(want int) error {
	if strings.Count(c.read("actions.log"), "monitor node3") < want {
		return errors.New("too few monitors have run")
	}
	return nil
}

// This test deletes a monitor during its start delay, and checks that the monitor never runs.
func TestDeletedMonitorDoesNotRunAfterStartDelay(t *testing.T) {
	for _, fault := range []string{"none", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.loadConfig(1, "primitive svc ocf:test:hooked op monitor interval=2s start-delay=10s"+preferNode3)
			c.awaitService(3)
			c.pause(time.Second)
			if fault == "crash" {
				c.restartExecutorOfNode3(syscall.SIGKILL)
				c.pause(3 * time.Second)
			}
			c.run(1, "cibadmin --delete --xpath //primitive[@id='svc']/operations")
			c.pause(15 * time.Second)
			if c.monitorCount(2) == nil {
				t.Errorf("the deleted monitor has run:\n%s", c.read("actions.log"))
			}
		})
	}
}
