// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that "crm configure load update" applies a file whose only change is the order of two fencing
// levels. The order matters because only node3 has two power supplies. The level for node3 must therefore come before
// the level that matches all nodes.
func TestReorderedFencingLevelsTakeEffect(t *testing.T) {
	const general, special = " pattern:.* a", " pattern:node3 a,b"
	for title, extra := range map[string]string{"control": "\nproperty stonith-timeout=61s", "order only": ""} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+"fencing_topology"+general+special)
			c.write("order.crm", 0o644, "fencing_topology"+special+general+extra+"\n")
			t.Log(c.run(1, "crm configure load update "+c.path("order.crm")))
			t.Log(c.run(1, "crm configure show fencing_topology"))
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks the case in which two fencing levels match the same node. Either the more specific level must
// be used, or crm_verify must print a warning.
func TestTwoFencingLevelsMatchTheSameNode(t *testing.T) {
	for title, target := range map[string]string{"control": "node3:", "second pattern": "pattern:node3"} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, powerStrip("a", "a", 3)+powerStrip("b", "b", 3)+"fencing_topology pattern:.* a "+target+" a,b")
			if out, _ := c.try(1, "crm_verify -LV"); strings.Contains(out, "level") {
				return
			}
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}

// This test checks that a fencing level without a target also applies to a remote node, or else that crm_verify
// prints a warning. The remote node has two power supplies, and both must be switched off.
func TestFencingLevelWithoutTargetCoversRemoteNode(t *testing.T) {
	for title, target := range map[string]string{"control": "pattern:.*", "no target": ""} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, strings.ReplaceAll(powerStrip("a", "a", 3)+powerStrip("b", "b", 3),
				"node3:3", `"node1:1;node2:2;node3:3;node4:4"`)+"fencing_topology "+target+" a,b")
			c.moveServiceToRemoteNode()
			c.loadConfig(1, "location spare svc 150: node1\n"+
				"primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=2s timeout=5s op start timeout=5s")
			c.awaitIdle(1)
			t.Log(c.run(1, "crm configure show fencing_topology"))
			if out, _ := c.try(1, "crm_verify -LV"); strings.Contains(out, "level") {
				t.Log(out)
				return
			}
			c.signalProcesses(4, "", syscall.SIGKILL)
			c.checkRecoveryFollowsPowerLoss("a4", "b4")
		})
	}
}

// This test checks that the success of a heuristic device alone does not count as a fencing, because such a device
// does not switch anything. Node3 has neither a fencing level nor a power switch, so its service must not be
// recovered.
func TestHeuristicDeviceAloneCannotFenceNode(t *testing.T) {
	for title, params := range map[string]string{"control": ` pcmk_host_list="node1 node2"`, "no host list": ""} {
		t.Run(title, func(t *testing.T) {
			c := outletCluster(t, `primitive a stonith:fence_outlets params unit=a pcmk_host_list="node1 node2"
primitive ping stonith:fence_heuristics_ping params ping_targets=127.0.0.1 ping_count=10`+params+`
fencing_topology node1: ping,a node2: ping,a`)
			agent := c.debianFenceAgent("fence_heuristics_ping")
			c.write("ping", 0o755, "#!/bin/sh\necho 10 packets transmitted, 10 received\n")
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_heuristics_ping", 0o755, strings.ReplaceAll(agent, "/bin/ping", c.path("ping")))
			}
			t.Log(c.try(1, "crm_verify -LV"))
			c.signalProcesses(3, "", syscall.SIGSTOP)
			defer func() { t.Log(c.try(1, "stonith_admin --history node3 -V")) }()
			c.checkAtMostOneInstance(15 * time.Second)
		})
	}
}

// This test checks that the result of a fence device whose ID is "manual" or "manual_ack" is not mistaken for a
// manual confirmation by an administrator.
func TestFenceDeviceMayBeNamedManual(t *testing.T) {
	for _, id := range []string{"manual", "manual_ack"} {
		t.Run(id, func(t *testing.T) {
			c := outletCluster(t, powerStrip(id, "a", 3))
			c.powerOff(3)
			c.awaitText("outlets.log", "reboot")
			c.pause(5 * time.Second)
			if n := strings.Count(c.read("outlets.log"), "\n"); n != 1 {
				t.Errorf("node3 was rebooted %d times, and the service is active on %v", n, c.activeNodes())
			}
		})
	}
}

// This test checks that "cib undo" does not affect a fencing level that was added later for another node. An
// administrator changes the level of node2, adds a level for node3, and then undoes the change for node2. The
// level of node3 must stay intact.
func TestUndoKeepsFencingLevelOfAnotherNode(t *testing.T) {
	const later = "fencing_topology node3: a,b node2: a,b"
	for title, addLevel := range map[string]func(*cluster){
		"control": func(c *cluster) { c.loadConfig(1, later) },
		"load replace": func(c *cluster) {
			c.write("all.crm", 0o644, strings.Replace(c.run(1, "crm configure show"), "node2: a,b", "node3: a,b node2: a,b", 1))
			c.run(1, "crm -F configure load replace "+c.path("all.crm"))
		},
		"delete and define": func(c *cluster) {
			c.run(1, "crm configure delete fencing_topology")
			c.run(1, "crm configure "+later)
		},
	} {
		t.Run(title, func(t *testing.T) {
			strips := strings.ReplaceAll(powerStrip("a", "a", 3)+powerStrip("b", "b", 3), "node3:3", `"node2:2;node3:3"`)
			c := outletCluster(t, strips+"fencing_topology node2: a")
			c.loadConfig(1, "fencing_topology node2: a,b")
			epoch := regexp.MustCompile(` epoch="(\d+)"`).FindStringSubmatch(c.run(1, "cibadmin -Q"))[1]
			addLevel(c)
			t.Log(c.try(1, "cib undo 0."+epoch)) // The test also passes if the undo is refused.
			t.Log(c.run(1, "crm configure show fencing_topology"))
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.checkRecoveryFollowsPowerLoss("a3", "b3")
		})
	}
}
