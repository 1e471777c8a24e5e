// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// powerStrip returns the configuration of a fence device that switches node3 at the given outlet of the given
// unit.
func powerStrip(id, unit string, outlet int) string {
	return fmt.Sprintf("primitive %s stonith:fence_outlets params unit=%s pcmk_host_map=node3:%d\n", id, unit, outlet)
}

// checkRecoveryFollowsPowerLoss waits until the service starts on node1. It then checks that all of the given
// supplies, such as "a3" for outlet 3 of unit a, have been off at the same time.
func (c *cluster) checkRecoveryFollowsPowerLoss(supplies ...string) {
	c.t.Helper()
	c.awaitText("actions.log", "start node1")
	c.pause(time.Second)
	off := map[string]bool{}
	for line := range strings.Lines(c.read("outlets.log")) {
		f := strings.Fields(line)
		off[f[0]+f[2]] = f[1] == "off"
		if !slices.ContainsFunc(supplies, func(s string) bool { return !off[s] }) {
			return
		}
	}
	c.t.Errorf("the service is active on %v, but %v were never off together:\n%s", c.activeNodes(), supplies, c.read("outlets.log"))
}

// clusterWithSeparateCIBs starts three nodes, of which node1 is the DC. Each CIB daemon runs
// under a separate "quorate run" process, so that a test can stop that daemon alone.
func clusterWithSeparateCIBs(t *testing.T, config string) *cluster {
	t.Helper()
	c := newCluster(t, 3)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.Dir))
		c.startWithSeparateDaemon(n, "cibd")
		c.awaitOnline([]int{1, 2, 3}[:n]...)
	}
	c.loadConfig(1, config)
	c.awaitIdle(1)
	c.awaitOutput(1, "crmadmin -D", "node1")
	return c
}

// rackAgent is a fence agent for one of two power strips. It switches an outlet by creating or
// removing the file off-UNIT-NODE, and then waits until [rack.watch] has applied the change.
// If the file linger-UNIT-ACTION exists, the agent sleeps for the number of seconds in that
// file before it exits.
const rackAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|plug|unit)=')"
case $action in
metadata) echo '<resource-agent name="fence_rack"><parameters><parameter name="plug"/><parameter name="unit"/></parameters>
<actions><action name="on"/><action name="off"/><action name="monitor"/></actions></resource-agent>'; exit 0 ;;
off) touch "off-$unit-$plug" ;;
on) rm -f "off-$unit-$plug" ;;
*) exit 0 ;;
esac
echo "$unit $action $plug" >>outlets.log
touch switched
while [ -e switched ]; do sleep 0.05; done
if [ -e "linger-$unit-$action" ]; then sleep "$(cat "linger-$unit-$action")"; fi
exit 0
`

const rackDevices = `primitive a stonith:fence_rack params unit=a pcmk_host_list="node1 node2 node3"
primitive b stonith:fence_rack params unit=b pcmk_host_list="node1 node2 node3"
fencing_topology a,b
`

// A rack is a cluster whose nodes each have two power supplies. A node loses power when both
// supplies are off, and boots when either is switched back on.
type rack struct {
	*cluster
	size int
	dark map[int]bool
}

// newRack starts a cluster whose DC is node1, and whose service runs on the given node.
func newRack(t *testing.T, size, holder int, config string) *rack {
	r := &rack{cluster: newCluster(t, size, "token: 3000"), size: size, dark: map[int]bool{}}
	r.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", r.Dir))
	var all []int
	for n := 1; n <= size; n++ {
		r.write(name(n)+"/usr/sbin/fence_rack", 0o755, strings.ReplaceAll(rackAgent, "@DIR@", r.Dir))
		all = append(all, n)
	}
	r.start(1)
	r.awaitFirstDC()
	r.start(all[1:]...)
	r.awaitOnline(all...)
	devices := strings.Replace(rackDevices, "fencing_topology a,b", "fencing_topology node1: a,b node2: a,b node3: a,b", 1)
	r.loadConfig(1, devices+hookedService+"meta resource-stickiness=1000\nlocation home svc 100: "+name(holder)+"\n"+config)
	r.awaitService(holder)
	r.awaitIdle(1)
	return r
}

// watch powers nodes off and on according to the state of their outlets, and checks that the service never runs twice.
// The last argument is an optional text to wait for. If the text is empty, watch returns after the given period.
// Otherwise, watch returns as soon as outlets.log contains the text, and fails the test if the period ends first.
func (r *rack) watch(period time.Duration, until string) {
	r.t.Helper()
	for end := time.Now().Add(period); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if holders := r.activeNodes(); len(holders) > 1 {
			r.t.Fatalf("the service runs on %v", holders)
		}
		if !r.hasFile("switched") {
			continue
		}
		for n := 1; n <= r.size; n++ {
			isDark := r.hasFile("off-a-"+name(n)) && r.hasFile("off-b-"+name(n))
			if isDark && !r.dark[n] {
				r.powerOff(n)
			} else if !isDark && r.dark[n] {
				r.start(n)
			}
			r.dark[n] = isDark
		}
		r.check(os.Remove(r.path("switched")))
		if until != "" && strings.Contains(r.read("outlets.log"), until) {
			return
		}
	}
	if until != "" {
		r.t.Fatalf("no outlet was switched with %q:\n%s", until, r.read("outlets.log"))
	}
}

// expect watches the rack for a while. It then checks which outlets were switched and where the service runs.
func (r *rack) expect(observer int, outlets string, holders ...int) {
	r.t.Helper()
	r.watch(22*time.Second, "")
	if got := strings.ReplaceAll(strings.TrimSpace(r.read("outlets.log")), "\n", ", "); got != outlets {
		r.t.Errorf("switched outlets: got %q, want %q", got, outlets)
	}
	if err := r.runsOn(holders...)(); err != nil {
		r.t.Error(err)
	}
	if r.t.Failed() {
		r.logStatusAtEnd(observer)
	}
}

func (r *rack) beginShutdown(node int) {
	r.check(r.running[supervisor{node, allDaemons}].Process.Signal(syscall.SIGTERM))
}

func switchedOff(node int) string { return "a off " + name(node) + ", b off " + name(node) }

func powerCycled(node int) string {
	return switchedOff(node) + ", a on " + name(node) + ", b on " + name(node)
}

// In this test, the outlets really control the nodes' power. The DC shuts down between the two outlets of a requested
// reboot. The target must be switched off and on exactly once.
func TestNodeWithTwoPowerSuppliesIsFencedExactlyOnce(t *testing.T) {
	r := newRack(t, 3, 3, "location la a 100: node2\nlocation lb b 100: node2")
	r.write("linger-a-off", 0o644, "4")
	r.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
	r.watch(limit, "a off")
	r.beginShutdown(1)
	r.expect(2, powerCycled(3), 2, 3)
}

// This test checks that a fencing level switches off both power supplies of node3, even if the DC's executor dies while
// the level's second device is running. Both devices are clones, and are defined with the same resource template.
func TestFencingLevelWithClonedDevicesSurvivesDaemonCrash(t *testing.T) {
	c := outletCluster(t, `rsc_template strip stonith:fence_outlets params pcmk_host_map=node3:3 pcmk_off_timeout=8s
primitive strip-a @strip params unit=a
primitive strip-b @strip params unit=b
clone strips-a strip-a
clone strips-b strip-b
fencing_topology node3: strip-a,strip-b`)
	c.write("stall-b", 0o644, "")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("calls.log", "b off 3")
	c.signalProcesses(1, "lrmd", syscall.SIGKILL)
	c.checkRecoveryFollowsPowerLoss("a3", "b3")
	before := c.read("outlets.log")
	c.check(os.Remove(c.path("stalled-b")))
	c.pause(4 * time.Second)
	if after := c.read("outlets.log"); after != before {
		t.Errorf("an outlet was switched after the recovery:\n%s", after)
	}
}

// Node2 runs the fence device, and its CIB daemon hangs. An administrator changes the outlet of node3 from 4 to 3, and
// then fences node3. The device must switch outlet 3.
func TestManualFencingUsesCorrectedOutletWhileCIBDaemonHangs(t *testing.T) {
	c := outletCluster(t, powerStrip("a", "a", 4)+"location strip a 100: node2")
	c.signalProcesses(2, "cibd", syscall.SIGSTOP)
	c.loadConfig(1, powerStrip("a", "a", 3))
	c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
	c.awaitText("outlets.log", "reboot")
	if log := c.read("outlets.log"); log != "a reboot 3\n" {
		t.Errorf("the device switched the wrong outlet: %s", log)
	}
}

// This test checks that a fencing uses the latest acknowledged configuration, even if the DC has not received it. While
// the DC's CIB daemon hangs, an administrator on node2 adds a device to the level of node3, and then fences node3.
func TestDCWithOutdatedCIBDoesNotConfirmWrongFencing(t *testing.T) {
	c := clusterWithSeparateCIBs(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+
		"location strip a 100: node2\nfencing_topology node3: a\n"+service+preferNode3+"\nlocation spare svc 50: node2")
	c.awaitService(3)
	c.signalProcesses(1, "cibd", syscall.SIGSTOP)
	c.loadConfig(2, "fencing_topology node3: a,b")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
	c.awaitText("outlets.log", "a ")
	c.pause(time.Second)
	c.signalProcesses(1, "cibd", syscall.SIGCONT)
	c.awaitCreation("active-node2")
	if log := c.read("outlets.log"); !strings.Contains(log, "b off 3") {
		t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
	}
}

// Only node2 may run the device. While node2 is isolated, the majority corrects the outlet of node3, and node2 raises the
// version of its own CIB. Node2 rejoins while its CIB daemon is down, and must then refuse to run the device.
func TestNodeWithDivergedCIBRefusesManualFencing(t *testing.T) {
	c := clusterWithSeparateCIBs(t, powerStrip("a", "a", 4)+"location reach a rule -inf: #uname ne node2")
	c.cutOffFromPeers(2)
	c.awaitOutput(1, "crm_mon -1", "node2: UNCLEAN")
	c.awaitOutput(2, "crm_mon -1", "WITHOUT quorum")
	c.loadConfig(1, powerStrip("a", "a", 3))
	for i := range 2 {
		c.run(2, fmt.Sprintf("crm_attribute -N node2 -n note -v %d", i))
	}
	c.signal(2, "cibd", syscall.SIGTERM)
	c.heal()
	c.pause(4 * time.Second)
	_, err := c.try(1, "stonith_admin --reboot node3")
	if log := c.read("outlets.log"); strings.Contains(log, "a reboot 4") {
		t.Errorf("the request ended with the error %v after: %s", err, log)
	} else if !strings.Contains(c.read("node2.log"), "have different configurations") {
		t.Errorf("node2 did not refuse the order: %v", err)
	}
}

// While node1 is down, an administrator corrects the outlet of node3. Node1 then starts alone with its outdated CIB, and
// is forced to fence node3. Once node1 has received the current CIB, node3 must be fenced through the correct outlet.
func TestFencingIsRepeatedAfterWrongOutletWasSwitched(t *testing.T) {
	c := outletCluster(t, powerStrip("a", "a", 4))
	c.stop(1)
	c.loadConfig(2, powerStrip("a", "a", 3))
	c.awaitIdle(2)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.powerOff(2)
	c.start(1)
	c.awaitOutput(1, "crmadmin -D", "node1")
	c.pause(2 * time.Second)
	t.Log(c.try(1, "stonith_admin --reboot node3 --force"))
	c.start(2)
	c.awaitCreation("active-node1")
	if log := c.read("outlets.log"); !strings.Contains(log, "a reboot 3") {
		t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
	}
}
