// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	ringDaemons = "messagingd"
	staysArmed  = "the watchdog stays armed and will reset this machine"
)

// hostTools holds shell scripts that replace the system programs that "crm cluster" runs. The scripts affect only
// the test's nodes.
var hostTools = map[string]string{
	"ssh": `while [ "$2" != -- ]; do shift; done
export QUORATE_ROOT=${QUORATE_ROOT%/*}/$1
if [ -e "$QUORATE_ROOT/login-delay" ]; then sleep "$(cat "$QUORATE_ROOT/login-delay")"; fi
exec sh -c "$3"`,
	"uname": `cat "$QUORATE_ROOT/etc/hostname"`,
	"ip":    `[ "$2" = route ] || echo "1: lo inet 127.0.0.1${QUORATE_ROOT##*node}/8"`,
	"systemctl": `cd "$QUORATE_ROOT"
stop() {
	[ -e "$1" ] || return 0
	pid=$(cat "$1")
	kill "$pid"
	while grep -qs '^State:.[^Z]' "/proc/$pid/status"; do sleep 0.05; done
	rm "$1"
}
case $* in
is-active*) [ -e ring.pid ] ;;
"stop pacemaker.service") stop pacemaker.pid ;;
stop*) stop pacemaker.pid; stop ring.pid ;;
start*) touch start-requested ;;
esac`,
}

// programsWithHostTools is like fakeWatchdogPrograms, but also installs the programs that "crm cluster" needs.
func programsWithHostTools(t *testing.T) string {
	shared, bin := fakeWatchdogPrograms(t), t.TempDir()
	if err := os.CopyFS(bin, os.DirFS(shared)); err != nil {
		t.Fatal(err)
	}
	for tool, script := range hostTools {
		if err := os.WriteFile(filepath.Join(bin, tool), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, tool := range []string{"cibadmin", "corosync-cfgtool", "crm_attribute", "crm_node"} {
		if err := os.Symlink("quorate", filepath.Join(bin, tool)); err != nil {
			t.Fatal(err)
		}
	}
	return bin
}

// startAsUnits starts the given nodes and writes PID files, so that the systemctl script in hostTools can stop
// their daemons.
func (c *cluster) startAsUnits(nodes ...int) {
	for _, n := range nodes {
		for file, daemons := range map[string]string{"/ring.pid": ringDaemons, "/pacemaker.pid": pacemakerDaemons} {
			c.startDaemons(n, daemons)
			c.write(name(n)+file, 0o644, strconv.Itoa(c.running[supervisor{n, daemons}].Process.Pid))
		}
	}
}

// clusterWithHostTools starts three nodes with watchdog fencing. The resource "svc" runs on node1, and the
// resource "app" runs on appNode.
func clusterWithHostTools(t *testing.T, bin string, appNode int) *cluster {
	c := newCluster(t, 3)
	c.bin = bin
	c.startAsUnits(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+"\nlocation home svc 100: node1\n"+
		"primitive app ocf:test:service params mark=app\nlocation second app 100: "+name(appNode))
	c.awaitService(1)
	c.awaitWatchdogRecords(1, 2, 3)
	return c
}

// This test checks that "crm cluster stop --all" leaves no watchdog armed, even on a node where an unmanaged
// service keeps running. An armed watchdog would reset the node.
func TestClusterStopDoesNotResetAnyNode(t *testing.T) {
	bin := programsWithHostTools(t)
	for title, tt := range map[string]struct{ command, loginDelay string }{
		"control with managed resources":     {},
		"control in maintenance mode":        {command: "crm maintenance on"},
		"one resource is unmanaged":          {command: "crm resource unmanage app"},
		"maintenance mode with a slow login": {command: "crm maintenance on", loginDelay: "1"},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithHostTools(t, bin, 1)
			c.write("slow-stop", 0o644, "2")
			if tt.command != "" {
				c.run(1, tt.command)
				c.awaitIdle(1)
			}
			if tt.loginDelay != "" {
				c.write("node1/login-delay", 0o644, tt.loginDelay)
			}
			t.Log(c.run(2, "crm cluster stop -y --all"))
			for n := 1; n <= 3; n++ {
				if c.hasFile(name(n) + "/run/quorate-watchdog-deadline") {
					t.Errorf("%s has stopped with an armed watchdog; its controller logged that: %t",
						name(n), strings.Contains(c.read(name(n)+".log"), staysArmed))
				}
			}
		})
	}
}

// This test checks that "crm cluster add" does not cause a reset of the running nodes if a firewall keeps the new
// node from joining. That must hold even if the stack of node3 is stopped, so that only two of four nodes are
// members. The command is allowed to refuse to add the node in that case.
func TestAddingAnUnreachableNodeCausesNoReset(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, oneIsStopped bool) {
		c := clusterWithHostTools(t, bin, 2)
		c.write("slow-stop", 0o644, "8")
		if oneIsStopped {
			c.run(1, "crm cluster stop -y node3")
			c.awaitOnline(1, 2)
		}
		c.write("node4/etc/hostname", 0o644, "node4\n")
		c.check(os.MkdirAll(c.path("node4/etc/default"), 0o755))
		c.dropPackets("ip daddr 127.0.0.14")
		c.spawn(1, "quorate", "crm", "cluster", "add", "-y", "node4")
		for began := time.Now(); time.Since(began) < 25*time.Second; c.pause(100 * time.Millisecond) {
			if os.Remove(c.path("node4/start-requested")) == nil {
				c.startAsUnits(4)
			}
		}
		if !oneIsStopped && !c.hasFile("node4/ring.pid") {
			t.Fatalf("the command did not start node4:\n%s", c.read("node1.log"))
		}
		for n := 1; n <= 2; n++ {
			if strings.Contains(c.read(name(n)+".log"), resetMessage) {
				t.Errorf("the healthy %s was reset", name(n))
			}
		}
	})
}

// This test checks that watchdog fencing resets a node that appears idle but actually runs a service. In
// maintenance mode, an administrator moves the service to node3 by hand, and node3 is then disconnected. The
// administrator refreshes the resource and ends maintenance mode. The service must not run on two nodes. In the
// control case, node3 also runs a second resource, so node3 does not appear idle.
func TestWatchdogResetsNodeThatRunsAManuallyMovedService(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, isIdle bool) {
		c := clusterWithHostTools(t, bin, map[bool]int{false: 3, true: 2}[isIdle])
		c.run(1, "crm -w maintenance on")
		c.check(os.Rename(c.path("active-node1"), c.path("active-node3")))
		c.separateAddresses("{ 127.0.0.11, 127.0.0.12 }", "{ 127.0.0.13 }")
		c.checkOneInstanceWithWatchdogs(3, 10*time.Second)
		out, err := c.try(1, "crm resource refresh svc")
		t.Logf("refresh: %s (error: %v)", out, err)
		c.run(1, "crm maintenance off")
		c.checkOneInstanceWithWatchdogs(3, 20*time.Second)
		c.awaitService(1)
	})
}

// This test checks that the cluster does not rely on a watchdog that was disarmed by "crm cluster stop --all". The
// DC runs an unmanaged service, which stays active when the cluster stops. Only the other two nodes start again,
// and they must not assume that a watchdog has reset the former DC. In the control case, the DC is stopped before
// the other nodes.
func TestDisarmedWatchdogIsNotTrustedAfterClusterStop(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, together bool) {
		c := clusterWithHostTools(t, bin, 1)
		dc := c.currentDC()
		a, b := dc%3+1, (dc+1)%3+1
		c.loadConfig(1, "location home svc 100: "+name(dc)+"\nlocation second app 100: "+name(dc))
		c.awaitService(dc)
		c.run(1, "crm -w resource unmanage svc")
		c.write("slow-stop", 0o644, "2")
		if !together {
			c.run(a, "crm cluster stop -y "+name(dc))
		}
		c.run(a, "crm cluster stop -y --all")
		c.startAsUnits(a, b)
		c.awaitOnline(a, b)
		c.run(a, "crm resource manage svc")
		c.checkOneInstanceWithWatchdogs(3, 45*time.Second)
	})
}

// This test checks that "crm cluster remove" warns if the removal turns watchdog fencing off. That happens when a
// three-node cluster shrinks to two nodes, because the command then sets two_node.
func TestNodeRemovalWarnsWhenWatchdogFencingStopsWorking(t *testing.T) {
	c := clusterWithHostTools(t, programsWithHostTools(t), 2)
	out, err := c.try(1, "crm cluster remove -y node3")
	if err != nil || !strings.Contains(out, "watchdog fencing stops working") {
		t.Errorf("the command failed or gave no warning: %v\n%s", err, out)
	}
}

// This test checks that removing the tie-breaker node from a two-node cluster neither resets the remaining node
// nor stops its service. The command is allowed to refuse the removal.
func TestRemovingTheTieBreakerNodeCausesNoReset(t *testing.T) {
	bin := programsWithHostTools(t)
	withControl(t, func(t *testing.T, removesTieBreaker bool) {
		c := newCluster(t, 2)
		c.bin = bin
		c.editNodeList([]string{"two_node: 1", "auto_tie_breaker: 1"}, 1, 2)
		c.startAsUnits(1, 2)
		c.awaitOnline(1, 2)
		c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service)
		c.awaitService(1, 2)
		c.awaitWatchdogRecords(1, 2)
		stays, leaves := 1, 2
		if removesTieBreaker {
			stays, leaves = 2, 1
		}
		c.loadConfig(1, "location home svc 100: "+name(stays))
		c.awaitService(stays)
		c.awaitIdle(1)
		c.write("slow-stop", 0o644, "8")
		out, err := c.try(stays, "crm cluster remove -y "+name(leaves))
		t.Logf("%s (error: %v)", out, err)
		c.pause(10 * time.Second)
		if strings.Contains(c.read(name(stays)+".log"), resetMessage) || strings.Contains(c.read("actions.log"), "stop "+name(stays)) {
			t.Errorf("%s stopped the service or was reset (reset: %t):\n%s", name(stays),
				strings.Contains(c.read(name(stays)+".log"), resetMessage), c.read("actions.log"))
		}
	})
}
