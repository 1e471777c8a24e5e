// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
	"github.com/quorate/quorate/test/e2e/lab"
)

// fenceAgentsPath returns the path of a file of Debian's package fence-agents, which is not installed on the machine.
func (c *cluster) fenceAgentsPath(file string) string {
	c.t.Helper()
	return filepath.Join(tier.Debian(c.t, "fence-agents", "fence-agents"), file)
}

// debianFenceAgent returns the text of one of Debian's fence agents, changed only so that it finds its libraries.
func (c *cluster) debianFenceAgent(name string) string {
	c.t.Helper()
	text, err := os.ReadFile(c.fenceAgentsPath("usr/sbin/" + name))
	c.check(err)
	return c.withFenceLibraries(string(text))
}

// withFenceLibraries makes a Python fence agent search for its libraries in the unpacked Debian packages.
func (c *cluster) withFenceLibraries(agent string) string {
	c.t.Helper()
	const installed = `sys.path.append("/usr/share/fence")`
	if !strings.Contains(agent, installed) {
		c.t.Fatalf("the fence agent lacks the line %s", installed)
	}
	unpacked := fmt.Sprintf("sys.path += [%q, %q]",
		c.fenceAgentsPath("usr/share/fence"), c.fenceAgentsPath("usr/lib/python3/dist-packages"))
	return strings.Replace(agent, installed, unpacked, 1)
}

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
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.Dir))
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

// controllerAgent simulates the management controller of one machine. Like external/ipmi, it lists only the node in
// its parameter "hostname". It records each reset in outlets.log.
const controllerAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|hostname)=')"
case $action in
metadata) echo '<resource-agent name="fence_controller"><parameters><parameter name="hostname"/></parameters><actions>
<action name="off"/><action name="reboot"/><action name="list"/><action name="monitor"/></actions></resource-agent>' ;;
list) echo "$hostname" ;;
off | reboot) echo "$(date +%T.%3N) reset $hostname" >>outlets.log ;;
esac
`

// fakeIPMITool simulates one management controller for each address, and sends no packets. A power-off takes the number
// of seconds in the file slow-off, and is recorded in ipmi.log.
const fakeIPMITool = `#!/bin/sh
cd @DIR@
while [ "$1" != -H ]; do shift; done
case $* in
*" status") if [ -e "off-$2" ]; then echo Chassis Power is off; else echo Chassis Power is on; fi ;;
*" off") sleep "$(cat slow-off)" >/dev/null 2>&1; touch "off-$2"; echo "off $2" >>ipmi.log ;;
*" on") rm -f "off-$2" ;;
esac
`

// ipmiCluster starts a cluster that fences node2 and node3 with Debian's fence_ipmilan agent. Both fence
// devices get the extra parameters in params.
func ipmiCluster(t *testing.T, params string) *cluster {
	t.Helper()
	c := outletCluster(t, noFencing)
	c.write("ipmitool", 0o755, strings.ReplaceAll(fakeIPMITool, "@DIR@", c.Dir))
	c.write("slow-off", 0o644, "0")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_ipmilan", 0o755, c.debianFenceAgent("fence_ipmilan"))
	}
	shared := " stonith:fence_ipmilan params ipmitool_path=" + c.path("ipmitool") + " " + params
	c.loadConfig(1, "primitive bmc2"+shared+" ip=192.0.2.2 pcmk_host_list=node2\n"+
		"primitive bmc3"+shared+" ip=192.0.2.3 pcmk_host_list=node3\nproperty stonith-enabled=true")
	c.awaitIdle(1)
	return c
}

// oddAgent is a fence agent that misbehaves in the way that its parameter "unit" selects. With unit=works, the
// agent succeeds, but leaves a child process that keeps the agent's output open.
const oddAgent = `#!/bin/sh
cd @DIR@
eval "$(grep -E '^(action|plug|unit)=')"
case $action in
metadata) echo '<resource-agent name="fence_odd"><parameters><parameter name="plug"/><parameter name="unit"/></parameters>
<actions><action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>' ;;
off | reboot)
	echo "$unit $plug" >>odd.log
	case $unit in
	killed) kill -9 $$ ;;
	polite) trap 'exit 0' TERM; sleep 600 & wait ;;
	works) sleep 600 & ;;
	esac ;;
esac
exit 0
`

// libraryAgent is a fence agent for a simulated power strip. It is built on the library that Debian's fence agents
// share.
const libraryAgent = `#!/usr/bin/python3
import os, sys
sys.path.append("/usr/share/fence")
from fencing import *
os.chdir("@DIR@")
def get(conn, o):
    return "off" if os.path.exists("off-" + o["--plug"]) else "on"
def switch(action, plug):
    open("off-" + plug, "w").close() if action == "off" else os.remove("off-" + plug)
    with open("outlets.log", "a") as log:
        print("a", action, plug, file=log)
def cycle(conn, o):
    switch("off", o["--plug"])
    switch("on", o["--plug"])
    return True
names = ["port", "method", "no_login", "no_password"]
o = check_input(names, process_input(names))
show_docs(o, {"shortdesc": "", "longdesc": "", "vendorurl": ""})
sys.exit(fence_action(None, o, lambda conn, o: switch(o["--action"], o["--plug"]), get, None, cycle))
`

// This test checks that a fence agent is killed when its timeout expires, even if the executor that started it has
// crashed. An agent that survived could reset the target after another attempt has fenced it and it has rejoined.
func TestFenceAgentIsKilledAtTimeout(t *testing.T) {
	c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list="node1 node2 node3" pcmk_reboot_timeout=10s
location device bmc 100: node2`)
	c.write("stall-bmc", 0o644, "")
	request := c.spawn(1, "quorate", "stonith_admin", "--reboot", "node3")
	c.awaitText("calls.log", "bmc reboot")
	began := time.Now()
	c.pause(200 * time.Millisecond)
	c.signal(2, "lrmd", syscall.SIGKILL)
	c.awaitText("outlets.log", "bmc reboot node3")
	c.powerOff(3)
	c.check(request.Wait())
	c.start(3)
	c.awaitService(3)
	c.pause(max(time.Second, 15*time.Second-time.Since(began)))
	c.checkNoMoreSwitching(func() { c.check(os.Remove(c.path("stalled-bmc"))) })
}

// This test checks that a node does not start a fence agent after the fencing has timed out. A named pipe
// simulates a disk that stalls while node2 reads the device's password. The attempt on node2 times out, and node1
// fences node3 instead. Node2 must not start the agent when the read finally completes.
func TestFenceAgentDoesNotStartAfterFencingTimesOut(t *testing.T) {
	const secret = "/var/lib/pacemaker/lrm/secrets/bmc/password"
	c := outletCluster(t, noFencing)
	sum := fmt.Sprintf("%x\n", md5.Sum([]byte("example")))
	for n := 1; n <= 3; n++ {
		c.write(name(n)+secret, 0o600, "example\n")
		c.write(name(n)+secret+".sign", 0o600, sum)
	}
	c.loadConfig(1, `primitive bmc stonith:fence_outlets params unit=bmc password="lrm://" pcmk_host_list=node3 pcmk_reboot_timeout=5s
location device bmc 100: node2
property stonith-enabled=true fencing-check-interval=0`)
	c.awaitIdle(1)
	file := c.path("node2" + secret)
	c.check(os.Remove(file))
	c.check(syscall.Mkfifo(file, 0o600))
	c.powerOff(3)
	c.awaitService(1)
	c.start(3)
	c.awaitService(3)
	c.awaitIdle(1)
	c.checkNoMoreSwitching(func() {
		f, err := os.OpenFile(file, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		c.check(err)
		_, err = f.WriteString("example\n")
		c.check(err)
		c.check(f.Close())
	})
}

// This test pauses the controller, so that it notices the end of the fencing delay 1 s late. The agent needs 5 s of its
// timeout of 7 s, and must be allowed to finish, because a fence device might act even after its agent has been killed.
// The device is named "manual", and its result must not be mistaken for an administrator's confirmation.
func TestShortPauseDoesNotKillFenceAgent(t *testing.T) {
	c := outletCluster(t, `primitive manual stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=3s pcmk_reboot_timeout=7s
location device manual 100: node1`)
	c.write("stall-bmc", 0o644, "")
	c.powerOff(3)
	c.awaitText("node1.log", "delay=3s")
	c.pause(2 * time.Second)
	c.signalProcesses(1, "crmd", syscall.SIGSTOP)
	c.pause(2 * time.Second)
	c.signalProcesses(1, "crmd", syscall.SIGCONT)
	c.awaitCreation("stalled-bmc")
	c.pause(5 * time.Second)
	c.check(os.Remove(c.path("stalled-bmc")))
	c.awaitService(1)
	if calls := c.read("calls.log"); strings.Count(calls, "bmc reboot") != 1 {
		t.Errorf("the device was told to reboot node3 more than once:\n%s%s", calls, c.run(1, "stonith_admin --history node3 --verbose"))
	}
}

// This test pauses node2's controller while that controller is waiting to fence node3. Node3 then rejoins, and the delay
// expires. When the controller resumes, it must handle the return of node3 before it handles the expired delay.
func TestPausedControllerDoesNotFenceReturnedNode(t *testing.T) {
	c := outletCluster(t, `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3 pcmk_delay_base=7s
location device bmc 100: node2`)
	c.powerOff(3)
	c.awaitText("node1.log", "Requesting fencing")
	c.pause(500 * time.Millisecond)
	c.signalProcesses(2, "crmd", syscall.SIGSTOP)
	c.start(3)
	c.checkNoMoreSwitching(func() {
		c.pause(8 * time.Second)
		c.signalProcesses(2, "crmd", syscall.SIGCONT)
	})
}

// Node names are case-insensitive, but the names of outlets and virtual machines are case-sensitive.
func TestFenceAgentGetsConfiguredSpellingOfTarget(t *testing.T) {
	c := outletCluster(t, "primitive host stonith:fence_outlets params unit=host pcmk_host_list=node3")
	c.spawn(1, "quorate", "stonith_admin", "--reboot", "NODE3")
	c.awaitText("outlets.log", "host reboot")
	if log := c.read("outlets.log"); !strings.HasPrefix(log, "host reboot node3") {
		t.Errorf("the device switched %q, want node3", log)
	}
}

func TestMisbehavingFenceAgentsDoNotCountAsSuccess(t *testing.T) {
	c := outletCluster(t, "primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=\"node1 node2\"")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_odd", 0o755, strings.ReplaceAll(oddAgent, "@DIR@", c.Dir))
		c.write(name(n)+"/usr/sbin/fence_truncated", 0o755, strings.ReplaceAll(oddAgent, "@DIR@", c.Dir))
	}
	c.loadConfig(1, `primitive truncated stonith:fence_truncated params unit=truncated pcmk_host_list=node3
primitive killed stonith:fence_odd params unit=killed pcmk_host_list=node3 pcmk_reboot_retries=1
primitive polite stonith:fence_odd params unit=polite pcmk_host_list=node3 pcmk_reboot_timeout=3s
primitive works stonith:fence_odd params unit=works pcmk_host_list=node3 pcmk_reboot_timeout=300s
fencing_topology node3: truncated killed polite works`)
	c.awaitIdle(1)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_truncated", 0o755, "")
	}
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	if log := c.read("odd.log"); !strings.HasSuffix(log, "works node3\n") {
		t.Errorf("the service was recovered before the working device ran:\n%s", log)
	}
	c.powerOff(3)

	// Remove the fence agent, and then stop the devices that use it. The stops must not cause any fencing.
	for n := 1; n <= 2; n++ {
		c.check(os.Remove(c.path(name(n), "usr/sbin/fence_odd")))
	}
	c.run(1, "crm resource stop killed polite works truncated")
	c.awaitIdle(1)
	if log := c.read("outlets.log"); log != "" {
		t.Errorf("a healthy node was fenced:\n%s", log)
	}
}

// This test checks that Debian's fence_ipmilan is used only for the node in its host list. The agent reports the status
// of its own machine, whichever node the query names.
func TestHostListAppliesRegardlessOfHostCheck(t *testing.T) {
	c := ipmiCluster(t, "pcmk_host_check=status")
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitText("actions.log", "start node1")
	c.pause(time.Second)
	if log := c.read("ipmi.log"); !strings.HasPrefix(log, "off 192.0.2.3") {
		t.Errorf("the service is active on %v after %q", c.activeNodes(), log)
	}
}

// This test checks that two outlets in one pcmk_host_map entry are off at the same time during a fencing, if the agent
// uses the library of Debian's fence agents.
func TestBothOutletsInHostMapAreOffSimultaneously(t *testing.T) {
	c := outletCluster(t, noFencing)
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_library", 0o755, strings.ReplaceAll(c.withFenceLibraries(libraryAgent), "@DIR@", c.Dir))
	}
	c.loadConfig(1, `primitive a stonith:fence_library params pcmk_host_map="node3:3,4" port=dynamic`+"\nproperty stonith-enabled=true")
	c.awaitIdle(1)
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.checkRecoveryFollowsPowerLoss("a3", "a4")
}

// This test checks that the success of Debian's fence_heuristics_ping does not count as a fencing, because that agent
// switches nothing. Node3 has neither a fencing level nor a power switch, so its service must not be recovered.
func TestHeuristicDeviceAloneCannotFenceNode(t *testing.T) {
	c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_list="node1 node2"
primitive ping stonith:fence_heuristics_ping params ping_targets=127.0.0.1 ping_count=10
fencing_topology node1: ping,a node2: ping,a`)
	agent := c.debianFenceAgent("fence_heuristics_ping")
	c.write("ping", 0o755, "#!/bin/sh\necho 10 packets transmitted, 10 received\n")
	for n := 1; n <= 3; n++ {
		c.write(name(n)+"/usr/sbin/fence_heuristics_ping", 0o755, strings.ReplaceAll(agent, "/bin/ping", c.path("ping")))
	}
	c.signalProcesses(3, "", syscall.SIGSTOP)
	c.awaitOutput(1, "crm_mon -1", "node3: UNCLEAN")
	c.checkAtMostOneInstance(10 * time.Second)
}

// Only the agents know which node each device controls, and only the device that fences node1 has a delay. Packets are
// lost in one direction, so the two nodes notice the split at different times. Node2 must be fenced first.
func TestFencingDelayProtectsNodeWhosePeerStopsReceiving(t *testing.T) {
	c := newCluster(t, 2, "token: 10000")
	for n := 1; n <= 2; n++ {
		c.write(name(n)+"/usr/sbin/fence_controller", 0o755, strings.ReplaceAll(controllerAgent, "@DIR@", c.Dir))
	}
	c.start(1, 2)
	c.awaitOnline(1, 2)
	c.loadConfig(1, service+`
location home svc inf: node1
primitive fence-node1 stonith:fence_controller params hostname=node1 pcmk_delay_base=15s
primitive fence-node2 stonith:fence_controller params hostname=node2`)
	c.awaitService(1)
	c.awaitIdle(1)
	c.dropPackets("ip saddr 127.0.0.11 ip daddr 127.0.0.12")
	c.awaitText("outlets.log", "reset")
	c.pause(time.Second) // Allow time for a reset of the other node.
	if log := c.read("outlets.log"); strings.Contains(log, "node1") {
		t.Errorf("the node that should survive was reset:\n%s", log)
	}
}

// This test checks that "crm_resource --fail" does not hide a failed stop while the fencing waits for its delay. The stop
// fails after the service's daemon has exited, so a repeated stop would wrongly report success.
func TestSimulatedFailureDoesNotCancelFencing(t *testing.T) {
	c := clusterWithService(t)
	c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 8s")
	c.awaitIdle(1)
	c.addToServiceAgent(`[ $1 = stop ] && rm active-node3 2>/dev/null && exit 1`)
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitOutput(1, "crm_mon -1", "UNCLEAN")
	t.Log(c.try(1, "crm_resource -r svc --fail -N node3")) // The cluster is allowed to refuse the command.
	c.awaitService(1)
	if c.fencings() == 0 {
		t.Error("the service has moved, but node3 was not fenced")
	}
}
