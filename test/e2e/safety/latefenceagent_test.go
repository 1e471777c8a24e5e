// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"crypto/md5"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

const controllerAndStrips = `primitive bmc stonith:fence_outlets params unit=bmc pcmk_host_list=node3
primitive a stonith:fence_outlets params unit=a pcmk_host_map=node3:3
primitive b stonith:fence_outlets params unit=b pcmk_host_map=node3:3
`

// This test checks that the second fencing level switches off both power supplies of node3 after the first level
// has failed. The first level consists of a broken management controller. Each test case configures the same
// levels with a different syntax.
func TestSecondFencingLevelCutsBothPowerSupplies(t *testing.T) {
	for title, levels := range map[string]string{
		"control":           "fencing_topology node3: bmc a,b",
		"repeated target":   "fencing_topology node3: bmc node3: a,b",
		"space after comma": "fencing_topology node3: bmc a, b",
		"capital action":    "fencing_topology node3: bmc a,b\nproperty stonith-action=Reboot",
	} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, controllerAndStrips)
			c.write("levels.crm", 0o644, levels+"\n")
			out, err := c.try(1, "crm configure load update "+c.path("levels.crm"))
			t.Logf("commit: %q", out)
			if err != nil {
				return // The test also passes if the command rejects the fencing levels.
			}
			c.write("broken-bmc", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			defer func() { t.Log(c.read("outlets.log")) }()
			lab.Until(t, 20*time.Second, "the service is recovered", c.fileContains("actions.log", "start node1"))
			if !strings.Contains(c.read("outlets.log"), "a off 3\nb off 3\n") {
				t.Errorf("the service is active on %v, but node3 never lost both supplies", c.activeNodes())
			}
		})
	}
}

// This test fences node3 with a level that has two fabric switches. The storage ports of node3 must stay off afterward.
// This must hold even if the fence agent is not installed on the DC. Node3 is still running, so it must not regain
// access to its disks.
func TestPortsStayOffAfterFencingByTwoFabricSwitches(t *testing.T) {
	for title, nodes := range map[string][]int{"control": {1, 2, 3}, "DC lacks the agent": {2, 3}} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, noFencing)
			agent := strings.NewReplacer("@DIR@", c.dir, `name="on"`, `name="on" automatic="1"`, `<action name="reboot"/>`, "")
			for _, n := range nodes {
				c.write(name(n)+"/usr/sbin/fence_fabric", 0o755, agent.Replace(outletAgent))
			}
			c.loadConfig(2, `primitive a stonith:fence_fabric params unit=a pcmk_host_map=node3:3
primitive b stonith:fence_fabric params unit=b pcmk_host_map=node3:3
fencing_topology node3: a,b
property stonith-enabled=true`)
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			if log := c.read("outlets.log"); strings.Contains(log, " on ") {
				t.Errorf("the service is active on %v, and node3 has its disks again:\n%s", c.activeNodes(), log)
			}
		})
	}
}

// This test checks that a node does not start a fence agent after the fencing has timed out. A named pipe
// simulates a disk that stalls while node2 reads the device's password. The attempt on node2 times out, and node1
// fences node3 instead. Node2 must not start the agent when the read finally completes.
func TestFenceAgentDoesNotStartAfterFencingTimesOut(t *testing.T) {
	for title, stalls := range map[string]bool{"control": false, "read stalls": true} {
		t.Run(title, func(t *testing.T) {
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
			if stalls {
				c.check(os.Remove(file))
				c.check(syscall.Mkfifo(file, 0o600))
			}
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
		})
	}
}

// This test checks that the order of the devices in a fencing level does not affect the recovery of a service. The
// level has a storage device and a heuristic device. Like fence_heuristics_ping, the heuristic device does not
// switch anything. The controller of node3 dies, but node3 stays in the ring. The service must then be recovered
// on node1.
func TestStorageAndHeuristicDevicesWorkInEitherOrder(t *testing.T) {
	for title, level := range map[string]string{"control": "disk,ping", "check first": "ping,disk"} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
				c.write(name(n)+"/usr/sbin/fence_heuristics_mock", 0o755, c.read("node1/usr/sbin/fence_outlets"))
			}
			c.start(1, 2)
			c.startWithSeparateDaemon(3, "crmd")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, `primitive ping stonith:fence_heuristics_mock params unit=ping pcmk_host_list="node1 node2 node3"
primitive disk stonith:fence_outlets params unit=disk pcmk_host_list="node1 node2 node3" meta provides=unfencing
fencing_topology `+level+"\n"+service+preferNode3+"\nlocation spare svc 50: node1")
			c.awaitService(3)
			c.awaitIdle(1)
			c.signal(3, "crmd", syscall.SIGKILL)
			defer func() { t.Log(c.read("outlets.log"), c.run(1, "crm_mon -1")) }()
			lab.Until(t, 100*time.Second, "the service is recovered", c.fileContains("actions.log", "start node1"))
		})
	}
}

// This test checks that a delayed unfencing does not undo a later fencing. A named pipe simulates a disk that
// stalls while node2 reads the password of a fabric switch in order to unfence node3. Node1 unfences node3
// instead, and later fences it. Node2 must not switch the port of node3 on when the read finally completes.
func TestStalledUnfencingDoesNotUndoLaterFencing(t *testing.T) {
	for title, stalls := range map[string]bool{"control": false, "read stalls": true} {
		t.Run(title, func(t *testing.T) {
			const secret = "/var/lib/pacemaker/lrm/secrets/san/password"
			c := outletCluster(t, noFencing)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+secret, 0o600, "example\n")
				c.write(name(n)+secret+".sign", 0o600, fmt.Sprintf("%x\n", md5.Sum([]byte("example"))))
			}
			c.loadConfig(1, `primitive san stonith:fence_outlets params unit=san password="lrm://" pcmk_host_list="node1 node2 node3" meta provides=unfencing
location device san 100: node2
property stonith-enabled=true stonith-timeout=5s fencing-check-interval=0`)
			c.awaitIdle(1)
			c.stop(3)
			c.awaitService(1)
			file := c.path("node2" + secret)
			if stalls {
				c.check(os.Remove(file))
				c.check(syscall.Mkfifo(file, 0o600))
			}
			c.start(3)
			c.awaitService(3)
			c.awaitIdle(1)
			// Move the named pipe away, so that later reads of the password do not block.
			c.check(os.Rename(file, file+".stalled"))
			c.write("node2"+secret, 0o600, "example\n")
			c.write("actions.log", 0o644, "")
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("actions.log", "start node1")
			defer func() { t.Log(c.activeNodes(), c.read("outlets.log")) }()
			c.checkNoMoreSwitching(func() {
				f, err := os.OpenFile(file+".stalled", os.O_WRONLY|syscall.O_NONBLOCK, 0)
				c.check(err)
				_, err = f.WriteString("example\n")
				c.check(err)
				c.check(f.Close())
			})
		})
	}
}
