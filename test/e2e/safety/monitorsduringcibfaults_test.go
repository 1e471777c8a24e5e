// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// addToMonitor makes the monitor of the running service execute the given shell code. The code can call a cluster tool
// with "tool", and [cluster.holdMonitor] can delay it.
func (c *cluster) addToMonitor(code string) {
	c.addToServiceAgent(`tool() { "$QUORATE_PROGRAM" "$@" 2>>tools.log; }
node=${QUORATE_ROOT##*/}
[ $1 = start ] && tool attrd_updater -n state -v 1
if [ $1 = monitor ] && [ -e "$file" ]; then
	while [ -e hold-node4 ]; do touch held-node4; sleep 0.02; done
	` + code + `
fi`)
}

// runServiceOn starts the service on a node with a generous timeout for its monitor, and waits until the cluster is idle.
func (c *cluster) runServiceOn(node int) {
	c.loadConfig(1, service+" op monitor interval=10s timeout=60s\nlocation here svc 200: "+name(node))
	c.awaitService(node)
	c.awaitIdle(1)
}

func (c *cluster) checkServiceWasNotStopped() {
	c.t.Helper()
	if strings.Contains(c.read("actions.log"), "stop node") {
		c.t.Errorf("the healthy service was stopped after %q:\n%s", c.read("tools.log"), c.run(1, "crm_mon -1f"))
	}
}

// This test checks that a monitor's read outlasts a hang of cibd, which the supervisor ends by restarting the
// daemon. Like that of an unpromoted galera instance, the monitor needs a transient attribute. The service runs on
// node2, or on the remote node whose connection node2 holds. In the control case, the monitor does not use the CIB.
func TestRestartOfHungCIBDaemonDoesNotFailAMonitorsRead(t *testing.T) {
	t.Parallel()
	const read = `[ -n "$(tool crm_attribute -N $node -l reboot -n state -G -q)" ] || exit 7`
	const query = "tool attrd_updater -N $node -n state -Q || exit 7"
	for title, scenario := range map[string]struct {
		node    int
		monitor string
	}{
		"control":                         {2, ":"},
		"crm_attribute on a cluster node": {2, read},
		"attrd_updater on a remote node":  {4, query},
	} {
		t.Run(title, func(t *testing.T) {
			c := newHolderCluster(t, "token: 5000")
			c.addToMonitor(scenario.monitor)
			c.runServiceOn(scenario.node)
			c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGSTOP) })
			c.pause(35 * time.Second)
			c.checkServiceWasNotStopped()
		})
	}
}

// This test checks that a restart of cibd does not fail a monitor that updates a transient attribute. Like that of the
// ethmonitor agent, the monitor exits with the status of attrd_updater. In the control case, cibd crashes on another node.
func TestRestartOfCIBDaemonDoesNotFailAMonitorsUpdate(t *testing.T) {
	t.Parallel()
	for title, fault := range map[string]func(*cluster){
		"control": func(c *cluster) { c.holdMonitor(func() { c.signalProcesses(3, "cibd", syscall.SIGKILL) }) },
		"crash":   func(c *cluster) { c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGKILL) }) },
		"hang":    func(c *cluster) { c.signalProcesses(2, "cibd", syscall.SIGSTOP) },
	} {
		t.Run(title, func(t *testing.T) {
			c := newHolderCluster(t, "token: 5000")
			c.addToMonitor("tool attrd_updater -n state -v 1; exit")
			c.runServiceOn(2)
			fault(c)
			c.pause(35 * time.Second)
			c.checkServiceWasNotStopped()
		})
	}
}
