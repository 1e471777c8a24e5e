// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// newRollbackCluster starts a cluster of three nodes. If the argument is "old", node1 and node2 run the latest
// release, and otherwise they run the build under test. Node3 always runs the build under test, and joins after
// node1 and node2 have elected a DC.
func newRollbackCluster(t *testing.T, release string) *cluster {
	c := newCluster(t, 3, "token: 10000")
	c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
	c.write("ocf/test/dependent", 0o755, strings.ReplaceAll(dependentAgent, "@DIR@", c.dir))
	bin := c.bin
	if release == "old" {
		bin = releasePrograms(t)
	}
	c.startFrom(bin, 1, 2)
	c.awaitOnline(1, 2)
	c.startWithSeparateDaemon(3, "lrmd")
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, fenceDevice)
	return c
}

func dependentOf(id string) string {
	return "\nprimitive app ocf:test:dependent\nlocation near app inf: node2\norder needs Mandatory: " + id + " app"
}

func (c *cluster) logActions() {
	status, _ := c.try(1, "crm_mon -1f")
	c.t.Logf("fencings: %d, actions: %q\n%s", c.fencings(), c.read("actions.log"), status)
}

// checkRollback checks that the cluster waits for the stop that undoes an interrupted start. It starts the resource
// with the given ID, and calls the function "interrupt" while the start is running. The resulting stop is slow. It
// fails if the argument "variant" contains "fail". Neither the dependent resource nor a second instance may start
// before that stop has succeeded.
func (c *cluster) checkRollback(id string, node int, variant string, interrupt func()) {
	defer c.logActions()
	stop := "touch stopping; sleep 10; [ ! -e dependent-node2 ] || touch early; "
	if strings.Contains(variant, "fail") {
		stop += "cp ran-stop-$node hook-stop-$node; exit 1"
	} else {
		stop += "rm stopping"
	}
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	c.write("hook-start-"+name(node), 0o644, "touch active-$node; sleep 18")
	c.write("hook-stop-"+name(node), 0o644, stop)
	c.run(1, "crm resource start "+id)
	c.awaitCreation("active-" + name(node))
	interrupt()
	if strings.Contains(variant, "move") {
		c.pause(3 * time.Second)
		c.loadConfig(1, "location away "+id+" -inf: "+name(node))
	}
	c.checkAtMostOneInstance(20 * time.Second)
	if c.hasFile("early") || c.hasFile("order.log") {
		c.t.Errorf("the dependent ran while the service was stopping; order.log: %q", c.read("order.log"))
	}
	if strings.Contains(variant, "fail") && c.hasFile("stopping") {
		c.awaitCreation("fencing.log")
		return
	}
	if c.fencings() > 0 {
		c.t.Fatal("a node was fenced")
	}
	c.awaitCreation("dependent-node2")
}

func TestDCWaitsUntilInterruptedStartIsUndone(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"old", "new"} {
		for _, variant := range []string{"slow", "move", "fail", "fail-move", "clone", "clone-move", "restart"} {
			t.Run(release+"-"+variant, func(t *testing.T) {
				c := newRollbackCluster(t, release)
				id, config, sig := "svc", hookedService+"meta", syscall.SIGKILL
				if strings.Contains(variant, "clone") {
					id, config = "db", hookedService+"\nclone db svc meta clone-max=1 notify=true"
				}
				if variant == "restart" {
					sig = syscall.SIGTERM
				}
				c.loadConfig(1, config+" target-role=Stopped\nlocation home "+id+" 100: node3"+dependentOf(id))
				c.checkRollback(id, 3, variant, func() { c.restartExecutorOfNode3(sig) })
			})
		}
	}
}

// newRemoteRollbackCluster returns a cluster in which node4 is a remote node or a guest node. The service prefers
// node4, but is disabled.
func newRemoteRollbackCluster(t *testing.T, kind string) *cluster {
	c := newRollbackCluster(t, "new")
	c.loadConfig(1, hookedService)
	if kind == "guest" {
		c.moveServiceToGuestNode()
	} else {
		c.moveServiceToRemoteNode()
	}
	c.run(1, "crm resource stop svc")
	c.awaitIdle(1)
	c.write("actions.log", 0o644, "")
	return c
}

func (c *cluster) crashRemoteExecutor() {
	pids := bare.Processes(c.path("node4"), "remoted")
	if len(pids) == 0 {
		c.t.Fatal("remoted is not running")
	}
	for _, pid := range pids {
		c.check(syscall.Kill(pid, syscall.SIGKILL))
	}
	c.pause(200 * time.Millisecond)
	c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
}

func TestDCWaitsUntilInterruptedStartOnRemoteNodeIsUndone(t *testing.T) {
	t.Parallel()
	for _, variant := range []string{"remote-move", "remote-fail", "guest-slow"} {
		t.Run(variant, func(t *testing.T) {
			kind, _, _ := strings.Cut(variant, "-")
			c := newRemoteRollbackCluster(t, kind)
			c.loadConfig(1, dependentOf("svc"))
			c.checkRollback("svc", 4, variant, c.crashRemoteExecutor)
		})
	}
}

// This test checks that an interrupted start is not rolled back in maintenance mode. Maintenance begins while the
// service is starting on a remote or guest node, and the executor of that node then crashes. The service must not
// be stopped.
func TestInterruptedStartIsNotUndoneOnRemoteNodeInMaintenance(t *testing.T) {
	t.Parallel()
	for title, command := range map[string]string{
		"remote-node":       "crm node maintenance node4",
		"remote-connection": "crm resource maintenance node4 on",
		"guest-host":        "crm node maintenance node1",
	} {
		t.Run(title, func(t *testing.T) {
			kind, _, _ := strings.Cut(title, "-")
			c := newRemoteRollbackCluster(t, kind)
			defer c.logActions()
			c.write("hook-start-node4", 0o644, "touch active-node4; sleep 18")
			c.run(1, "crm resource start svc")
			c.awaitCreation("active-node4")
			c.run(1, command)
			c.pause(2 * time.Second)
			c.logActions()
			c.crashRemoteExecutor()
			lab.For(t, 15*time.Second, "the service is left alone", c.runsOn(4))
		})
	}
}

// This test checks that the DC waits for the stop that undoes the interrupted start of a clone instance. The clone has
// no notifications, because they would make the test pass in any case. A notify action would be queued behind the stop.
// By waiting for the notify action, the DC would also wait for the stop.
func TestDCWaitsUntilInterruptedStartOfCloneIsUndone(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"old", "new"} {
		for _, variant := range []string{"slow", "move", "fail", "unique-move", "refresh-move", "crash-move"} {
			t.Run(release+"-"+variant, func(t *testing.T) {
				c := newRollbackCluster(t, release)
				config := hookedService + "\nclone db svc meta clone-max=1 target-role=Stopped"
				if variant == "unique-move" {
					config += " globally-unique=true"
				}
				c.loadConfig(1, config+"\nlocation home db 100: node3"+dependentOf("db"))
				c.checkRollback("db", 3, variant, func() {
					c.restartExecutorOfNode3(syscall.SIGKILL)
					if disturb := executorDisturbances[strings.TrimSuffix(variant, "-move")]; disturb != nil {
						c.pause(3 * time.Second)
						disturb(c)
					}
				})
			})
		}
	}
}

// This test checks that a node is fenced if the stop that rolls back an interrupted start fails. The service's
// daemon exits during the failed stop, so a second stop would succeed. That must not hide the failure.
func TestNodeIsFencedIfItCannotUndoAnInterruptedStart(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"old", "new"} {
		t.Run(release, func(t *testing.T) {
			c := newRollbackCluster(t, release)
			defer c.logActions()
			c.loadConfig(1, hookedService+"meta target-role=Stopped"+preferNode3)
			c.awaitIdle(1)
			c.write("hold-fencing", 0o644, "")
			c.write("hook-start-node3", 0o644, "touch active-node3; sleep 18")
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 6; exit 1")
			c.run(1, "crm resource start svc")
			c.awaitService(3)
			c.restartExecutorOfNode3(syscall.SIGKILL)
			c.pause(3 * time.Second)
			c.loadConfig(1, "location away svc -inf: node3")
			c.pause(15 * time.Second)
			if c.fencings() == 0 || len(c.activeNodes()) > 0 {
				t.Errorf("node3 has not been fenced, and the service runs on %v", c.activeNodes())
			}
		})
	}
}
