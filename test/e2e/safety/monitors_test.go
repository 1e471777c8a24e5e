// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// In the tests in this file, cibd crashes, hangs or has a full disk while a monitor uses the CIB or a service needs
// recovery.

// newHolderCluster starts three cluster nodes and the remote node node4. Node1 is the DC, and node2 holds the
// connection, which has the monitor that the guide to remote nodes recommends.
func newHolderCluster(t *testing.T, totem ...string) *cluster {
	c := startWithRemoteDaemon(t, (*cluster).startRemotedOnNode4, totem...)
	c.loadConfig(1, fenceDevice+explicitConnection+"reconnect_interval=10s op monitor interval=30s timeout=10s\n"+
		"location holder node4 100: node2")
	c.awaitIdle(1)
	return c
}

// startWithRemoteDaemon starts three cluster nodes with node1 as the DC, and a remote daemon that has no connection yet.
func startWithRemoteDaemon(t *testing.T, startRemote func(*cluster), totem ...string) *cluster {
	c := newCluster(t, 3, totem...)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/usr/sbin/fence_recorded", 0o755, strings.ReplaceAll(targetRecorder, "@DIR@", c.Dir))
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	c.start(1)
	startRemote(c)
	c.awaitFirstDC()
	c.start(2, 3)
	c.awaitOnline(1, 2, 3)
	return c
}

// holdMonitor waits until a monitor on node4 is about to call a cluster tool, applies a fault, and lets the monitor
// continue.
func (c *cluster) holdMonitor(fault func()) {
	c.write("hold-node4", 0o644, "")
	c.awaitCreation("held-node4")
	fault()
	c.check(os.Remove(c.path("hold-node4")))
}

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

// This test checks that a healthy service survives a stall of cibd that ends before the supervisor kills the daemon.
// Like that of the openstack-floating-ip agent, the monitor needs an attribute, and deletes another one before it
// reports "not running".
func TestShortStallOfCIBDaemonDoesNotFailAMonitor(t *testing.T) {
	c := newHolderCluster(t, "token: 5000")
	c.addToMonitor("tool attrd_updater -N $node -n state -Q || { tool attrd_updater -n address -D; exit 7; }")
	c.runServiceOn(2)
	c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGSTOP) })
	c.pause(7 * time.Second)
	c.signalProcesses(2, "cibd", syscall.SIGCONT)
	c.pause(12 * time.Second)
	c.checkServiceWasNotStopped()
}

// This test checks that a monitor's read outlasts a hang of cibd, which the supervisor ends by restarting the daemon.
// Like that of an unpromoted galera instance, the monitor needs a transient attribute.
func TestRestartOfHungCIBDaemonDoesNotFailAMonitorsRead(t *testing.T) {
	c := newHolderCluster(t, "token: 5000")
	c.addToMonitor(`[ -n "$(tool crm_attribute -N $node -l reboot -n state -G -q)" ] || exit 7`)
	c.runServiceOn(2)
	c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGSTOP) })
	c.pause(35 * time.Second)
	c.checkServiceWasNotStopped()
}

// This test checks that a crash of cibd does not fail a monitor that updates a transient attribute. Like that of the
// ethmonitor agent, the monitor exits with the status of attrd_updater.
func TestRestartOfCIBDaemonDoesNotFailAMonitorsUpdate(t *testing.T) {
	c := newHolderCluster(t, "token: 5000")
	c.addToMonitor("tool attrd_updater -n state -v 1; exit")
	c.runServiceOn(2)
	c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGKILL) })
	c.pause(15 * time.Second)
	c.checkServiceWasNotStopped()
}

// This test checks that a crash of cibd on a connection's holder does not restart a healthy service on the remote node.
// The service's monitor reads a transient attribute.
func TestCrashOfHoldersCIBDaemonDoesNotFailARemoteMonitor(t *testing.T) {
	c := newHolderCluster(t, "token: 5000")
	c.addToMonitor("tool attrd_updater -N $node -n state -Q || exit 7")
	c.runServiceOn(4)
	c.holdMonitor(func() { c.signalProcesses(2, "cibd", syscall.SIGKILL) })
	c.pause(15 * time.Second)
	c.checkServiceWasNotStopped()
}

// scoringAgent manages a fake database that follows a habit of the redis agent. The monitor reads the instance's
// promotion score. If it gets none, it sets a score of 100 plus the number of connected clients, and still reports
// success. The file clients-NODE holds the number of clients, which is 1 by default.
const scoringAgent = `#!/bin/sh
cd @DIR@
node=${QUORATE_ROOT##*/}
score() { "$QUORATE_PROGRAM" crm_attribute -N $node -p "$@" 2>>tools.log; }
echo "$1 $node" >>actions.log
case $1 in
meta-data) echo '<resource-agent name="scoring"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
start) touch active-$node; if [ $node = node1 ]; then score -v 102; else score -v 101; fi ;;
stop) rm -f active-$node promoted-$node; score -D ;;
promote) touch promoted-$node ;;
demote) rm -f promoted-$node ;;
monitor)
	[ -e active-$node ] || exit 7
	while [ -e hold-$node ]; do touch held-$node; sleep 0.1; done
	[ -n "$(score -G -q)" ] || score -v $((100 + $(cat clients-$node 2>/dev/null || echo 1)))
	[ -e promoted-$node ] && exit 8 ;;
esac
exit 0
`

// This test checks that the loss of a connection's holder does not demote a healthy primary on another node. The
// monitor of the replica on the remote node reads its promotion score just after the loss.
func TestLossOfHolderDoesNotHideAScoreFromAMonitor(t *testing.T) {
	c := newHolderCluster(t)
	c.write("ocf/test/scoring", 0o755, strings.ReplaceAll(scoringAgent, "@DIR@", c.Dir))
	c.loadConfig(1, "primitive svc ocf:test:scoring op monitor interval=5s timeout=60s "+
		"op monitor interval=6s timeout=60s role=Promoted\nclone db svc meta promotable=true\n"+
		"location first db role=Promoted -inf: node2\nlocation second db role=Promoted -inf: node3")
	c.awaitCreation("active-node4")
	c.awaitIdle(1)
	c.awaitCreation("promoted-node1")
	c.write("clients-node4", 0o644, "20")
	c.write("actions.log", 0o644, "")
	c.holdMonitor(func() {
		c.dropPackets("ip daddr 127.0.0.12")
		c.signalProcesses(2, "", syscall.SIGSTOP) // A machine without power does not close its connections.
	})
	c.awaitText("fencing.log", "node2")
	c.pause(15 * time.Second)
	if strings.Contains(c.read("actions.log"), "demote node1") {
		t.Errorf("the healthy primary on node1 was demoted after %q:\n%s", c.read("tools.log"), c.run(1, "crm_mon -1fA"))
	}
}

// This test checks that a full CIB disk does not stop a healthy primary. The administrator puts the node of a replica
// in standby, and the primary's monitor has to record that in a permanent attribute.
func TestFullCIBDiskDoesNotFailAMonitorThatSetsAPermanentAttribute(t *testing.T) {
	c := newCluster(t, 3, "token: 5000")
	c.smallCIBDisks(3)
	c.start(1, 2, 3)
	c.startReplicatedDatabase(fenceDevice)
	c.fillCIBDisks(3)
	c.run(1, "crm node standby node1")
	c.awaitText("actions.log", "stop node1")
	c.pause(35 * time.Second)
	if strings.Contains(c.read("actions.log"), "demote node3") {
		refusal, _, _ := strings.Cut(c.read("refusals.log"), "\n")
		t.Errorf("the healthy primary was demoted after %q:\n%s", refusal, c.run(2, "crm_mon -1f"))
	}
}

// makeUnkillable puts a daemon into uninterruptible sleep until the test ends.
func (c *cluster) makeUnkillable(node int, daemon string) {
	c.t.Helper()
	group, err := os.MkdirTemp("/sys/fs/cgroup/freezer", "quorate-test")
	if err != nil {
		tier.Missing(c.t, "this test needs the freezer of cgroup version 1: %v", err)
	}
	set := func(file, text string) { c.check(os.WriteFile(filepath.Join(group, file), []byte(text), 0o600)) }
	c.t.Cleanup(func() {
		set("freezer.state", "THAWED")
		lab.Until(c.t, limit, "the cgroup is removed", func() error { return os.Remove(group) })
	})
	for _, pid := range bare.Processes(c.path(name(node)), daemon) {
		set("cgroup.procs", strconv.Itoa(pid))
	}
	set("freezer.state", "FROZEN")
	lab.Until(c.t, limit, daemon+" is frozen", func() error {
		state, err := os.ReadFile(filepath.Join(group, "freezer.state"))
		if err == nil && string(state) != "FROZEN\n" {
			return fmt.Errorf("the state is %q", state)
		}
		return err
	})
}

// This test checks that a resource failure on node1 is recovered while the CIB daemon of its only peer, which is idle,
// is in an uninterruptible sleep.
func TestUnkillableCIBDaemonOnIdleNodeAllowsRecovery(t *testing.T) {
	c := newCluster(t, 2)
	c.start(1)
	c.startWithSeparateDaemon(2, "cibd")
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service+" op monitor interval=1s\nlocation a svc 100: node1\nlocation b switch 100: node1")
	c.awaitService(1)
	c.awaitIdle(1)
	c.check(c.running[supervisor{2, "cibd"}].Process.Signal(syscall.SIGSTOP))
	c.makeUnkillable(2, "cibd")
	c.signalProcesses(2, "cibd", syscall.SIGKILL) // Any process supervisor would do this to a hung daemon.
	powerOffIfFenced := func() error {
		if c.fencings() > 0 {
			c.powerOff(2)
		}
		return nil
	}
	lab.For(t, 45*time.Second, "the idle node withdraws", powerOffIfFenced)
	c.inNamespace("rm", "-f", c.path("active-node1"))
	lab.Until(t, 2*limit, "the service is recovered", func() error {
		return errors.Join(powerOffIfFenced(), c.runsOn(1, 2)())
	})
}

// This test checks that node1 takes over the service in a two-node cluster if the CIB daemon of node2, the active
// node, hangs and cannot be killed.
func TestUnkillableCIBDaemonOnActiveNodeCausesFailover(t *testing.T) {
	c := newCluster(t, 2)
	c.start(1)
	c.startWithSeparateDaemon(2, "cibd")
	c.awaitOnline(1, 2)
	c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node2")
	c.awaitService(2)
	c.awaitIdle(1)
	defer c.logStatusAtEnd(1)
	c.write("hold-fencing", 0o644, "")
	c.check(c.running[supervisor{2, "cibd"}].Process.Signal(syscall.SIGSTOP))
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	lab.Until(t, 90*time.Second, "node2 is fenced", c.fileContains("fencing.log", "fenced"))
	c.powerOff(2)
	c.inNamespace("rm", c.path("hold-fencing"))
	c.awaitService(1)
}
