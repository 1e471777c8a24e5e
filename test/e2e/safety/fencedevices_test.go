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

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

// outletAgent is a fence agent that simulates a power strip with numbered outlets. It logs every call to
// calls.log, and every successful on, off or reboot action to outlets.log.
//
// A test can inject faults with files whose names contain the device's "unit" parameter. If stall-UNIT exists, the
// next on, off or reboot action renames the file to stalled-UNIT, and blocks until the test removes stalled-UNIT.
// If broken-UNIT exists, these actions fail.
const outletAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|plug|unit)=')"
echo "$unit $action $plug" >>calls.log
case $action in
metadata) echo '<resource-agent name="fence_outlets">
<parameters><parameter name="plug"/><parameter name="unit"/></parameters><actions><action name="on"/>
<action name="off"/><action name="reboot"/><action name="list"/><action name="monitor"/></actions></resource-agent>' ;;
list) printf '%s,Outlet\n' 1 2 3 4 ;;
on | off | reboot)
	if mv "stall-$unit" "stalled-$unit" 2>/dev/null; then
		while [ -e "stalled-$unit" ]; do sleep 0.1; done
	fi
	[ -e "broken-$unit" ] && exit 1
	echo "$unit $action $plug" >>outlets.log ;;
esac
exit 0
`

// outletCluster starts three nodes with the given fence devices and a service on node3. The DC is node1. Node2's
// executor runs under a separate "quorate run" process, so that a test can stop the executor alone.
func outletCluster(t *testing.T, devices string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
	}
	c.start(1)
	c.awaitOnline(1)
	c.startWithSeparateDaemon(2, "lrmd")
	c.start(3)
	c.awaitOnline(1, 2, 3)
	c.loadConfig(1, devices+"\n"+service+preferNode3+"\nlocation spare svc 50: node1")
	c.awaitService(3)
	c.awaitIdle(1)
	return c
}

// signalProcesses signals a node's daemon, or all of its processes if the daemon's name is empty.
func (c *cluster) signalProcesses(node int, daemon string, sig syscall.Signal) {
	c.t.Helper()
	pids := bare.Processes(c.path(name(node)), daemon)
	if len(pids) == 0 {
		c.t.Fatalf("%s has no process %q", name(node), daemon)
	}
	for _, pid := range pids {
		_ = syscall.Kill(pid, sig) // Ignore the error, because the process might have exited already.
	}
}

func (c *cluster) awaitText(file, text string) {
	c.t.Helper()
	lab.Until(c.t, limit, file+" has "+text, c.fileContains(file, text))
}

// checkNoMoreSwitching calls the given function, and checks that no fence device switches an outlet of node3
// afterward. Actions on the outlets of other nodes are ignored, because the cluster is right to fence a node whose
// executor stays down.
func (c *cluster) checkNoMoreSwitching(release func()) {
	c.t.Helper()
	before := c.read("outlets.log")
	release()
	lab.For(c.t, 4*time.Second, "node3 is not switched", func() error {
		if late := strings.TrimPrefix(c.read("outlets.log"), before); strings.Contains(late, "node3") {
			return errors.New(late)
		}
		return nil
	})
}

// This test checks that a fencing operation in progress does not combine the old fencing levels with new device
// parameters. Node3 has two power supplies, and its management controller (BMC) does not answer. While the cluster
// is waiting for the BMC, a single commit assigns node3 an outlet on each of two power strips, and puts both
// strips in one fencing level. Both strips must then switch node3 off, because neither the old nor the new
// configuration allows one strip to fence node3 alone.
func TestFencingCutsBothPowerSuppliesIfTopologyChangesMidway(t *testing.T) {
	const (
		devices = `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3
primitive strip-a stonith:fence_outlets params unit=a
primitive strip-b stonith:fence_outlets params unit=b`
		repair = `primitive strip-a stonith:fence_outlets params unit=a pcmk_host_map=node3:3
primitive strip-b stonith:fence_outlets params unit=b pcmk_host_map=node3:3
fencing_topology node3: bmc strip-a,strip-b`
	)
	for _, when := range []string{"before", "during", "after"} {
		t.Run("commit "+when+" the attempt", func(t *testing.T) {
			c := outletCluster(t, devices)
			c.write("stall-bmc", 0o644, "")
			c.write("broken-bmc", 0o644, "")
			if when == "before" {
				c.loadConfig(1, repair)
				c.awaitIdle(1)
			}
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("calls.log", "bmc reboot")
			if when == "during" {
				c.loadConfig(1, repair)
			}
			c.pause(2 * time.Second)
			c.check(os.Remove(c.path("stalled-bmc")))
			if when == "after" {
				c.awaitText("node1.log", "fencing failed")
				c.loadConfig(1, repair)
			}
			c.awaitText("actions.log", "start node1")
			if log := c.read("outlets.log"); !strings.Contains(log, "a off 3\nb off 3\n") {
				t.Errorf("the service is active on %v, but node3 never lost both supplies:\n%s", c.activeNodes(), log)
			}
		})
	}
}

// This test checks that a fence agent is killed when its timeout expires and the cluster stops waiting for it. An
// agent that survived could reset the target much later, after another attempt has fenced the target and the
// target has rejoined.
func TestFenceAgentIsKilledAtTimeout(t *testing.T) {
	for title, fault := range map[string]func(*cluster){
		"executor works":      func(*cluster) {},
		"executor restarts":   func(c *cluster) { c.signalProcesses(2, "lrmd", syscall.SIGKILL) },
		"executor stays away": func(c *cluster) { c.signal(2, "lrmd", syscall.SIGKILL) },
		"executor hangs": func(c *cluster) {
			c.pause(8 * time.Second)
			c.signalProcesses(2, "lrmd", syscall.SIGSTOP)
		},
	} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list="node1 node2 node3" pcmk_reboot_timeout=10s
location device bmc 100: node2`)
			c.write("stall-bmc", 0o644, "")
			request := c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
			c.awaitText("calls.log", "bmc reboot")
			began := time.Now()
			c.pause(200 * time.Millisecond)
			fault(c)
			c.awaitText("outlets.log", "bmc reboot node3")
			c.powerOff(3)
			c.check(request.Wait())
			c.start(3)
			c.awaitService(3)
			c.pause(max(time.Second, 15*time.Second-time.Since(began)))
			t.Logf("the device answers the first call after %v; switched so far:\n%s", time.Since(began), c.read("outlets.log"))
			c.checkNoMoreSwitching(func() { c.check(os.Remove(c.path("stalled-bmc"))) })
		})
	}
}

// This test checks that a node is not fenced if it rejoins during the fencing delay. That must hold even if the
// controller in charge of the fence device is paused. The test pauses node2's controller while that controller is
// waiting to fence node3. Node3 then rejoins, and the delay expires. When the controller resumes, it must handle the
// return of node3 before it handles the expired delay.
func TestPausedControllerDoesNotFenceReturnedNode(t *testing.T) {
	for title, sig := range map[string]syscall.Signal{"running": syscall.SIGCONT, "paused": syscall.SIGSTOP} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=7s
location device bmc 100: node2`)
			c.powerOff(3)
			c.awaitText("node1.log", "Requesting fencing")
			c.pause(500 * time.Millisecond)
			c.signalProcesses(2, "crmd", sig)
			c.start(3)
			c.checkNoMoreSwitching(func() {
				c.pause(8 * time.Second)
				c.signalProcesses(2, "crmd", syscall.SIGCONT)
			})
		})
	}
}

// This test checks that a fence agent receives its target's name as it is spelled in the configuration, not as the
// administrator typed it. Node names are case-insensitive, but the names of outlets and virtual machines are
// case-sensitive.
func TestFenceAgentGetsConfiguredSpellingOfTarget(t *testing.T) {
	for _, typed := range []string{"node3", "NODE3"} {
		t.Run(typed, func(t *testing.T) {
			c := outletCluster(t, "primitive host stonith:fence_outlets params unit=host pcmk_host_list=node3")
			c.spawn(1, "quorate", "stonith_admin", "--reboot", typed)
			c.awaitText("outlets.log", "host reboot")
			if log := c.read("outlets.log"); !strings.HasPrefix(log, "host reboot node3") {
				t.Errorf("the device switched %q, want node3", log)
			}
		})
	}
}
