// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// checkOneCopy checks for a while that the service runs at most once, unless a node has been fenced.
func (c *cluster) checkOneCopy() {
	c.t.Helper()
	defer func() { c.t.Log(c.activeNodes(), c.read("fencing.log"), c.run(2, "crm_mon -1r")) }()
	lab.For(c.t, 15*time.Second, "the service runs at most once", func() error {
		if holders := c.activeNodes(); len(holders) > 1 && c.fencings() == 0 {
			return fmt.Errorf("the service runs on %v", holders)
		}
		return nil
	})
}

// This test checks that the service of a guest node does not run twice after a failure or a reconfiguration of the
// guest. The failures affect the guest's container or its remote daemon.
func TestGuestFailuresAndChangesDoNotDuplicateService(t *testing.T) {
	t.Parallel()
	const vm = "primitive vm ocf:test:machine meta remote-node=node4 remote-addr=127.0.0.14 "
	const reassign = "primitive vm ocf:test:machine\n" +
		"primitive vm2 ocf:test:service params mark=other meta remote-node=node4 remote-addr=127.0.0.15 target-role=Stopped"
	killDaemon := func(c *cluster) { c.inNamespace("sh", "-c", "kill -9 "+c.read("machine-node1")) }
	failMonitor := func(policy string) func(*cluster) {
		return func(c *cluster) {
			c.loadConfig(1, vm+"op monitor interval=1s on-fail="+policy)
			c.awaitIdle(1)
			c.write("ocf/test/machine", 0o755, strings.Replace(c.read("ocf/test/machine"), "monitor)", "monitor) exit 1;", 1))
			c.pause(3 * time.Second)
			c.loadConfig(1, "location far svc -inf: node4")
		}
	}
	for title, change := range map[string]func(*cluster){
		"control": killDaemon,
		"block":   failMonitor("block"),
		"unmanaged": func(c *cluster) {
			c.run(1, "crm resource unmanage vm")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"replaced": func(c *cluster) {
			c.loadConfig(1, reassign)
		},
		"blocked stop": func(c *cluster) {
			c.loadConfig(1, vm+"op stop interval=0 on-fail=block")
			c.write("ocf/test/machine", 0o755, strings.Replace(c.read("ocf/test/machine"), "stop)", "stop) exit 1", 1))
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"dependent": func(c *cluster) {
			c.loadConfig(1, "primitive d ocf:test:service params mark=other\norder o Mandatory: vm d")
			c.awaitIdle(1)
			c.run(1, "crm resource unmanage d")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"host in maintenance": func(c *cluster) {
			c.run(1, "crm node maintenance node1")
			killDaemon(c)
			c.loadConfig(1, "location far svc -inf: node4")
		},
		"restarted": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			c.awaitIdle(1)
			c.stop(1)
			c.loadConfig(2, reassign)
			c.start(1)
			c.awaitOnline(1, 2, 3)
			c.awaitIdle(1)
			c.loadConfig(1, "property maintenance-mode=false")
		},
		"refreshed": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			c.loadConfig(2, reassign)
			c.run(1, "crm resource refresh")
			c.awaitIdle(1)
			c.loadConfig(1, "property maintenance-mode=false")
		},
		"replaced after maintenance": func(c *cluster) {
			c.loadConfig(1, "property maintenance-mode=true")
			killDaemon(c)
			c.pause(5 * time.Second)
			c.loadConfig(1, reassign+"\nproperty maintenance-mode=false")
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToGuestNode()
			change(c)
			c.checkOneCopy()
		})
	}
}

// This test checks that the service of an unreachable remote node does not start elsewhere before that node is
// fenced. The service keeps running on the remote node. Each case gives the connection resource different options.
func TestUnreachableRemoteNodeIsFencedBeforeRecovery(t *testing.T) {
	t.Parallel()
	for title, options := range map[string]string{
		"control":   "op monitor interval=2s timeout=4s",
		"stop":      "op monitor interval=2s timeout=4s on-fail=stop",
		"block":     "op monitor interval=2s timeout=4s on-fail=block",
		"restart":   "op monitor interval=2s timeout=4s on-fail=restart op start interval=0 timeout=2s",
		"container": "meta container=vm\nprimitive vm ocf:test:service params mark=other meta target-role=Stopped",
		"requires":  "meta requires=quorum op monitor interval=2s timeout=4s op start interval=0 timeout=2s",
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 "+options)
			c.awaitIdle(1)
			c.dropPackets("ip daddr 127.0.0.14")
			c.checkOneCopy()
		})
	}
}

// This test checks that the service of a remote node does not start elsewhere before the remote node is fenced.
// This must hold even if a guest node has taken over the name of the remote node. In maintenance mode, an
// administrator deletes the connection to node4 and defines a container with remote-node=node4. The cluster stack
// then restarts on all cluster nodes.
func TestGuestReusesNameOfRunningRemoteNode(t *testing.T) {
	c := clusterWithService(t)
	c.moveServiceToRemoteNode()
	c.loadConfig(1, "property maintenance-mode=true")
	c.awaitIdle(1)
	c.run(2, "crm_resource --delete -r node4 -t primitive")
	c.loadConfig(2, "primitive vm ocf:test:service params mark=other meta remote-node=node4 remote-addr=127.0.0.15 target-role=Stopped")
	c.awaitIdle(1)
	c.stop(1, 2, 3)
	c.start(1, 2, 3)
	c.awaitOnline(1, 2, 3)
	c.awaitIdle(1)
	c.loadConfig(1, "property maintenance-mode=false")
	c.checkOneCopy()
	c.awaitOutput(1, "crm_resource --locate -r svc", "is running on")
}

const explicitConnection = "primitive node4 ocf:pacemaker:remote params server=127.0.0.14 "

// This test checks that a service does not run twice if its remote node is redefined as a guest node. While the
// remote node is running, an administrator adds a "container" meta-attribute to its connection resource. The
// meta-attribute names a stopped resource. Each case combines that change with a different event.
func TestConvertingRemoteNodeToGuestIsSafe(t *testing.T) {
	t.Parallel()
	const change = explicitConnection + "meta container=vm\nprimitive vm ocf:test:service params mark=vm meta target-role=Stopped"
	for title, steps := range map[string]func(*cluster){
		"control": func(c *cluster) { c.loadConfig(1, change) },
		"group":   func(c *cluster) { c.loadConfig(1, change+"\ngroup both vm node4") },
		"move": func(c *cluster) {
			c.loadConfig(1, change)
			c.loadConfig(1, "location holder node4 100: node3")
		},
		"refresh": func(c *cluster) {
			c.loadConfig(1, change)
			c.run(1, "crm resource refresh")
		},
		"controller crash": func(c *cluster) {
			c.loadConfig(1, change)
			c.signalProcesses(2, "crmd", syscall.SIGKILL)
		},
		"cold start": func(c *cluster) {
			c.loadConfig(1, change)
			c.awaitIdle(1)
			c.powerOff(1, 2, 3)
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithService(t)
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "location holder node4 100: node2")
			c.awaitIdle(1)
			steps(c)
			c.checkOneCopy()
		})
	}
}

// clusterWithExplicitGuest returns a cluster that runs the service in a guest node. The guest
// has an explicitly configured connection resource, and no fence device can fence the guest.
func clusterWithExplicitGuest(t *testing.T) *cluster {
	t.Helper()
	c := startedCluster(t, strings.Replace(fenceDevice, " node4", "", 1)+service)
	key := string(lab.NewKey())
	for n := 1; n <= 4; n++ {
		c.write(name(n)+"/etc/pacemaker/authkey", 0o600, key)
	}
	agent := strings.NewReplacer("@DIR@", c.dir, "@BIN@", c.bin).Replace(machineAgent)
	c.write("ocf/test/machine", 0o755, agent)
	c.write("ocf/test/other", 0o755, strings.Replace(agent, "file=machine", "file=other", 1))
	c.loadConfig(1, "primitive vm ocf:test:machine\n"+explicitConnection+"meta container=vm op monitor interval=5s\n"+
		"location host vm 100: node1\nlocation far svc 200: node4")
	c.awaitService(4)
	c.awaitIdle(1)
	return c
}

// This test checks that the service of a guest node runs again after the guest's container has been renamed or
// replaced. The service must never run twice, and a dependent resource must never run without the service.
func TestServiceRunsAgainAfterContainerOfGuestIsReplaced(t *testing.T) {
	t.Parallel()
	for title, edits := range map[string][]string{
		"control":  nil,
		"renamed":  {`"vm"`, `"vm2"`},
		"replaced": {`"vm"`, `"vm2"`, `"machine"`, `"other"`},
		"disabled": {`"vm"`, `"vm2"`, `type="machine"/>`, `type="other"><meta_attributes id="m">` +
			`<nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive>`},
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithExplicitGuest(t)
			defer c.logStatusAtEnd(1)
			c.addDependent()
			if edits == nil {
				c.run(1, "crm resource restart vm")
			} else {
				c.restoreBackup(edits)
			}
			c.checkAtMostOneInstance(20 * time.Second)
			if log := c.read("order.log"); log != "" {
				t.Errorf("the order was broken:\n%s", log)
			}
			lab.Until(t, 80*time.Second, "the service runs", c.runsOn(1, 2, 3, 4))
		})
	}
}

// This test checks that the service of a guest node does not start elsewhere until the guest's old container has
// stopped. That container has been replaced in the configuration. The old virtual machine shuts down slowly, and its
// remote daemon exits while the service is still running.
func TestReplacedContainerStopsBeforeServiceMoves(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithExplicitGuest(t)
		defer c.logStatusAtEnd(1)
		c.write("ocf/test/machine", 0o755, strings.Replace(c.read("ocf/test/machine"), "rm -rf", "sleep 17; rm -rf", 1))
		if faulty {
			c.restoreBackup([]string{`"vm"`, `"vm2"`, `type="machine"/>`, `type="other"><meta_attributes id="m">` +
				`<nvpair id="role" name="target-role" value="Stopped"/></meta_attributes></primitive>`})
		} else {
			c.run(1, "crm resource stop vm")
		}
		c.checkAtMostOneInstance(30 * time.Second)
		c.awaitService(1, 2, 3)
	})
}
