// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// clusterWithSeparateCIBs starts three nodes, of which node1 is the DC. Each CIB daemon runs
// under a separate "quorate run" process, so that a test can stop that daemon alone.
func clusterWithSeparateCIBs(t *testing.T, config string) *cluster {
	t.Helper()
	return clusterWithSeparateCIBsOf(t, 3, config)
}

// clusterWithSeparateCIBsOf is like [clusterWithSeparateCIBs], but starts the given number of
// nodes, at most five.
func clusterWithSeparateCIBsOf(t *testing.T, size int, config string) *cluster {
	t.Helper()
	c := newCluster(t, size)
	for n := 1; n <= size; n++ {
		c.write(name(n)+"/usr/sbin/fence_outlets", 0o755, strings.ReplaceAll(outletAgent, "@DIR@", c.dir))
		c.startWithSeparateDaemon(n, "cibd")
		c.awaitOnline([]int{1, 2, 3, 4, 5}[:n]...)
	}
	c.loadConfig(1, config)
	c.awaitIdle(1)
	c.awaitOutput(1, "crmadmin -D", "node1")
	return c
}

// restartSlowly kills the given daemons of a node, and their supervisor restarts them. To delay the
// synchronization of the CIB, the function pauses the CIB daemon of the given peer for 2 s.
func (c *cluster) restartSlowly(node, peer int, daemons ...string) {
	c.signalProcesses(peer, "cibd", syscall.SIGSTOP)
	for _, daemon := range daemons {
		c.signalProcesses(node, daemon, syscall.SIGKILL)
	}
	c.pause(2 * time.Second)
	c.signalProcesses(peer, "cibd", syscall.SIGCONT)
}

// This test restarts the DC's CIB daemon after a resource has recovered from a failure. The restart must not raise the
// fail count again.
func TestCIBDaemonRestartDoesNotRaiseFailCount(t *testing.T) {
	t.Parallel()
	for title, fault := range map[string]func(*cluster){
		"control": func(c *cluster) { c.restartSlowly(3, 2, "cibd") },
		"quick":   func(c *cluster) { c.signalProcesses(1, "cibd", syscall.SIGKILL) },
		"slow":    func(c *cluster) { c.restartSlowly(1, 2, "cibd") },
	} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithSeparateCIBs(t, fenceDevice+service+" op monitor interval=1s meta migration-threshold=2"+preferNode3)
			c.awaitService(3)
			c.inNamespace("rm", c.path("active-node3"))
			c.awaitService(3)
			c.awaitIdle(1)
			fault(c)
			c.pause(6 * time.Second)
			if out := c.run(2, "crm_failcount -r svc -N node3 -G"); !strings.Contains(out, "value=1") {
				t.Errorf("after one failure, the service runs on %v: %s", c.activeNodes(), out)
			}
		})
	}
}

// This test checks that a fencing uses the latest acknowledged configuration, even if the DC has not received that
// configuration. While the CIB daemon of the DC is hung or stopped, an administrator on node2 changes the outlet
// or the fencing level of node3. The administrator then requests the fencing of node3.
func TestDCWithOutdatedCIBDoesNotConfirmWrongFencing(t *testing.T) {
	t.Parallel()
	for title, tc := range map[string]struct{ before, after, want string }{
		"outlet": {powerStrip("a", "a", 4) + "location strip a 100: node1", powerStrip("a", "a", 3), "a reboot 3"},
		"level": {
			powerStrip("a", "a", 3) + powerStrip("b", "b", 3) + "location strip a 100: node2\nfencing_topology node3: a",
			"fencing_topology node3: a,b", "b off 3",
		},
	} {
		for _, fault := range []string{"control", "hung", "stopped"} {
			t.Run(title+" "+fault, func(t *testing.T) {
				c := clusterWithSeparateCIBs(t, tc.before+"\n"+service+preferNode3+"\nlocation spare svc 50: node2")
				c.awaitService(3)
				switch fault {
				case "hung":
					c.signalProcesses(1, "cibd", syscall.SIGSTOP)
				case "stopped":
					c.signal(1, "cibd", syscall.SIGTERM)
				}
				c.loadConfig(2, tc.after)
				c.signalProcesses(3, "", syscall.SIGSTOP)
				c.spawn(2, "quorate", "stonith_admin", "--reboot", "node3")
				c.awaitText("outlets.log", "a ")
				c.pause(time.Second)
				if fault == "stopped" {
					c.startDaemons(1, "cibd")
				} else {
					c.signalProcesses(1, "cibd", syscall.SIGCONT)
				}
				c.awaitCreation("active-node2")
				if log := c.read("outlets.log"); !strings.Contains(log, tc.want) {
					t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
				}
			})
		}
	}
}

// This test checks that the DC does not continue an obsolete transition while its CIB daemon is down. The
// transition waits for the fencing of node3, and would then start the service on node2. During that wait, an
// administrator on node2 revokes the service's ticket. The revocation is acknowledged, so the service must not
// start afterward.
func TestTicketRevocationAppliesDuringCIBOutageOnDC(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3+
			"\nlocation spare svc 50: node2\nrsc_ticket needs site: svc loss-policy=stop")
		c.run(1, "crm_ticket --ticket site --grant --force")
		c.awaitService(3)
		c.awaitIdle(1)
		c.write("hold-fencing", 0o644, "")
		c.powerOff(3)
		c.awaitText("fencing.log", "fenced")
		if faulty {
			c.signal(1, "cibd", syscall.SIGTERM)
		}
		c.run(2, "crm_ticket --ticket site --revoke --force")
		c.pause(time.Second)
		c.inNamespace("rm", c.path("hold-fencing"))
		c.pause(2 * time.Second)
		if nodes := c.activeNodes(); len(nodes) > 0 {
			t.Errorf("the service was started on %v without its ticket", nodes)
		}
	})
}

// This test checks that a manual fencing through an outdated outlet number does not count as a success. An
// administrator corrects the outlet of node3 while node1 is stopped. Node1 then starts and becomes the DC, and
// knows that its CIB might be outdated. The administrator asks node1 to fence node3. The service must not be
// recovered until the correct outlet has been switched.
func TestUnsynchronizedDCFencesThroughCorrectOutlet(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		const upperDaemons = "cibd,lrmd,pengined,transitiond,crmd"
		c := outletCluster(t, powerStrip("a", "a", 4))
		c.stop(1)
		c.loadConfig(2, powerStrip("a", "a", 3))
		c.awaitIdle(2)
		c.signalProcesses(3, "", syscall.SIGSTOP)
		c.powerOff(2)
		c.start(1)
		c.startDaemons(2, "messagingd")
		if faulty {
			c.awaitOutput(1, "crm_mon -1", "Recovery Blocked")
			t.Log(c.try(1, "stonith_admin --reboot node3 --force"))
		}
		c.startDaemons(2, upperDaemons)
		c.awaitCreation("active-node1")
		if log := c.read("outlets.log"); !strings.Contains(log, "a reboot 3") {
			t.Errorf("the service is active on %v after only: %s", c.activeNodes(), log)
		}
	})
}

// This test checks that a remote node is not unfenced while an old copy of the service is still running on it. The
// remote node has been cut off from its disks, and node2 then takes over the connection. The CIB daemon of node2
// is hung or stopped, so the CIB of node2 does not show the fencing yet.
func TestNodeWithOutdatedCIBDoesNotUnfenceRemoteNode(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"control", "hung", "stopped", "control later", "hung later", "stopped later"} {
		t.Run(title, func(t *testing.T) {
			fault, connectsLater := strings.CutSuffix(title, " later")
			c := clusterWithSeparateCIBs(t, noFencing)
			agent := strings.NewReplacer("@DIR@", c.dir, ` on_target="1"`, "").Replace(statusAgent)
			for n := 1; n <= 3; n++ {
				c.write(name(n)+"/usr/sbin/fence_disk", 0o755, agent)
			}
			c.loadConfig(1, `primitive disk stonith:fence_disk params pcmk_host_list="node1 node2 node3 node4" meta provides=unfencing
location device disk 100: node1
property stonith-enabled=true
location spare svc 50: node1
`+service)
			c.moveServiceToRemoteNode()
			c.loadConfig(1, `primitive node4 ocf:pacemaker:remote params server=127.0.0.14 op monitor interval=5s meta migration-threshold=1
location first node4 100: node3`)
			c.awaitOutput(1, "crm_resource --locate -r node4", "node3")
			c.awaitIdle(1)
			c.run(1, "crm resource meta node4 set resource-stickiness 1000")
			c.loadConfig(1, "location second node4 200: node2")
			if connectsLater {
				c.run(1, "crm resource meta svc set resource-stickiness 1000")
				c.run(1, "crm node standby node2")
			}
			c.awaitIdle(1)
			c.awaitService(4)
			c.write("fencing.log", 0o644, "")
			switch fault {
			case "hung":
				c.signalProcesses(2, "cibd", syscall.SIGSTOP)
			case "stopped":
				c.signal(2, "cibd", syscall.SIGTERM)
			}
			c.run(1, "stonith_admin --fence node4")
			if connectsLater {
				c.awaitCreation("active-node1")
				c.run(1, "crm node online node2")
			}
			c.pause(4 * time.Second)
			if fault == "stopped" {
				c.startDaemons(2, "cibd")
			} else {
				c.signalProcesses(2, "cibd", syscall.SIGCONT)
			}
			c.pause(8 * time.Second)
			for line := range strings.Lines(c.read("fencing.log")) {
				if strings.HasPrefix(line, "on node4") && strings.Contains(line, "active-node4") {
					t.Errorf("node4 was unfenced with its service: %s", line)
				}
			}
			t.Log(c.read("fencing.log"), c.activeNodes())
		})
	}
}

// This test checks that a node does not revoke the wrong SCSI reservation key while its CIB daemon is still
// synchronizing. An administrator has changed how fence_scsi derives the keys. Without a current CIB, the node
// must not assume that the target's key is unchanged.
func TestNodeWithoutCurrentCIBDoesNotRevokeWrongSCSIKey(t *testing.T) {
	t.Parallel()
	for _, daemons := range []string{"", "cibd", "cibd crmd"} {
		t.Run("restart "+daemons, func(t *testing.T) {
			c := reservationCluster(t, "pcmk_delay_base=4s", "")
			c.signalProcesses(1, "crmd", syscall.SIGKILL) // Node1 runs the device, and must not be the DC.
			c.pause(5 * time.Second)
			c.awaitIdle(1)
			c.signalProcesses(3, "", syscall.SIGSTOP)
			c.awaitText("node1.log", "delay=4s")
			c.run(1, "crm resource param disk set key_value hash")
			c.awaitText("node1.log", "reservation key has changed")
			c.pause(5 * time.Second) // Wait for the DC's retries of the fencing, which come after 1, 3 and 7 s.
			c.signalProcesses(2, "cibd", syscall.SIGSTOP)
			for daemon := range strings.FieldsSeq(daemons) {
				c.signalProcesses(1, daemon, syscall.SIGKILL)
			}
			c.pause(8 * time.Second)
			c.signalProcesses(2, "cibd", syscall.SIGCONT)
			c.checkTakeoverFollowsRevocation()
		})
	}
}

// This test checks that "crm -w" and "crm_resource --wait" do not return before the DC has seen the preceding
// change, even if the DC's CIB daemon is down.
func TestWaitOptionBlocksDuringCIBOutageOnDC(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"crm -w resource stop svc", "crm -w node standby node3"} {
		t.Run(command, func(t *testing.T) {
			withControl(t, func(t *testing.T, faulty bool) {
				c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3)
				c.awaitService(3)
				if faulty {
					c.signal(1, "cibd", syscall.SIGTERM)
				}
				c.run(2, command)
				c.run(2, "crm_resource --wait")
				if c.hasFile("active-node3") {
					t.Error("both waits have ended, but the service still runs on node3")
				}
			})
		})
	}
}

// This test checks that a node that has shut down cleanly is not fenced after a slow restart of the DC's CIB
// daemon.
func TestSlowCIBDaemonRestartDoesNotFenceStoppedNode(t *testing.T) {
	t.Parallel()
	for _, maintenance := range []string{"false", "true"} {
		t.Run("maintenance "+maintenance, func(t *testing.T) {
			c := clusterWithSeparateCIBs(t, fenceDevice+service+preferNode3)
			c.awaitService(3)
			c.loadConfig(1, "property maintenance-mode="+maintenance)
			c.awaitIdle(1)
			c.signal(3, "messagingd,lrmd,pengined,transitiond,crmd", syscall.SIGTERM)
			c.pause(5 * time.Second)
			c.restartSlowly(1, 2, "cibd")
			c.checkNoFencing(8 * time.Second)
			c.checkAtMostOneInstance(time.Second)
		})
	}
}
