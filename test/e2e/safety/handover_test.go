// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/bare"
	"github.com/quorate/quorate/test/e2e/lab"
)

func (c *cluster) signalDaemonOfNode3(daemon string, sig syscall.Signal) {
	c.t.Helper()
	signaled := false
	for _, pid := range bare.Processes(c.path("node3"), daemon) {
		signaled = syscall.Kill(pid, sig) == nil || signaled
	}
	if !signaled {
		c.t.Fatalf("%s is not running", daemon)
	}
}

// handoverFaults lists ways to restart the executor of node3 while an agent runs.
var handoverFaults = map[string]func(*cluster){
	"crash":   executorDisturbances["crash"],
	"restart": func(c *cluster) { c.stopExecutorOfNode3(); c.startDaemons(3, "lrmd") },
	"hang": func(c *cluster) {
		c.signalDaemonOfNode3("lrmd", syscall.SIGSTOP)
		c.pause(5 * time.Second)
		c.restartExecutorOfNode3(syscall.SIGKILL)
	},
	"both crash": func(c *cluster) {
		c.signal(3, "lrmd", syscall.SIGKILL)
		c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
		c.startDaemons(3, "lrmd")
	},
	"restart and controller crash": func(c *cluster) {
		c.stopExecutorOfNode3()
		c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
		c.startDaemons(3, "lrmd")
	},
}

func TestFailedStopFencesNodeDespiteExecutorRestart(t *testing.T) {
	for fault, seconds := range map[string]string{"crash": "3", "hang": "3", "restart": "32", "both crash": "8"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=60s"+preferNode3)
			c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 5s")
			c.awaitIdle(1)
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep "+seconds+"; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			handoverFaults[fault](c)
			c.awaitService(1)
			if c.fencings() == 0 {
				t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

func TestSlowStopFinishesDespiteExecutorRestart(t *testing.T) {
	for _, fault := range []string{"restart", "both crash", "restart and controller crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"timeout=5s op stop timeout=90s"+preferNode3)
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 45; touch finished")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			handoverFaults[fault](c)
			c.awaitService(1)
			if !c.hasFile("finished") || c.fencings() > 0 {
				t.Errorf("stop finished: %v, fencings: %d", c.hasFile("finished"), c.fencings())
			}
		})
	}
}

func TestSlowPromotionFinishesDespiteExecutorRestart(t *testing.T) {
	for _, fault := range []string{"crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "primitive svc ocf:test:hooked op monitor interval=2s timeout=4s op promote timeout=60s\n"+
				"clone db svc meta promotable=true notify=true")
			c.write("hook-promote-node3", 0o644, "sleep 32; touch finished")
			c.setPromotionScore(3, "100")
			c.awaitCreation("ran-promote-node3")
			handoverFaults[fault](c)
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			if log := c.read("actions.log"); !c.hasFile("finished") || strings.Contains(log, "stop") {
				t.Errorf("promotion finished: %v, actions:\n%s", c.hasFile("finished"), log)
			}
		})
	}
}

func TestFailedMigrationStillBlocksServiceAfterExecutorCrash(t *testing.T) {
	c := newHookedCluster(t, hookedService+"op migrate_to on-fail=block meta allow-migrate=true"+preferNode3)
	c.write("hook-migrate_to-node3", 0o644, "rm active-node3; exit 1")
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitOutput(1, "crm_mon -1", "blocked")
	c.restartExecutorOfNode3(syscall.SIGKILL)
	c.pause(8 * time.Second)
	if nodes := c.activeNodes(); len(nodes) > 0 {
		t.Errorf("the blocked service was started on %v", nodes)
	}
}

// This test checks that a leftover process of a failed action cannot make a resource active or promoted on two
// nodes. A start or promotion fails on node3, but leaves a background process running. The cluster reacts with a
// stop or demotion. While that action is running, the background process completes the failed start or promotion,
// and exits. The executor also crashes during the stop or demotion, except in the control case.
func TestLeftoverProcessCannotDuplicateServiceAfterExecutorCrash(t *testing.T) {
	for _, tc := range []struct{ action, undo, state string }{{"start", "stop", "active"}, {"promote", "demote", "promoted"}} {
		for _, fault := range []string{"nothing", "crash"} {
			t.Run(fault+" during "+tc.undo, func(t *testing.T) {
				config := hookedService + "meta target-role=Stopped" + preferNode3 + "\nlocation second svc 10: node1"
				if tc.action == "promote" {
					config = hookedService + "op promote on-fail=demote\nclone db svc meta promotable=true"
				}
				c := newHookedCluster(t, config)
				file := tc.state + "-node3"
				c.write("hook-"+tc.action+"-node3", 0o644, "(until [ -e resume ]; do sleep 0.1; done; touch "+file+") &\nexit 1")
				c.write("hook-"+tc.undo+"-node3", 0o644, "rm -f "+file+"; sleep 5; touch resume; sleep 2; exit 0")
				if tc.action == "promote" {
					c.setPromotionScore(3, "100")
				} else {
					c.run(1, "crm resource start svc")
				}
				c.awaitCreation("ran-" + tc.undo + "-node3")
				c.write("hook-"+tc.action+"-node1", 0o644, "[ ! -e "+file+" ] || touch twice")
				c.setPromotionScore(1, "1000")
				if disturb := handoverFaults[fault]; disturb != nil {
					disturb(c)
				}
				c.awaitCreation(tc.state + "-node1")
				c.pause(5 * time.Second)
				if c.hasFile("twice") {
					t.Errorf("two nodes were %s (5 s later: %v):\n%s", tc.state, c.hasFile(file), c.run(1, "crm_mon -1"))
				}
			})
		}
	}
}

// This test checks that the instance on node1 is not promoted until the old promoted instance on node3 has
// stopped. The demotion on node3 fails, and node3's executor crashes or restarts during the slow stop that
// follows.
func TestPromotionWaitsForOldPrimaryAcrossExecutorRestart(t *testing.T) {
	for _, fault := range []string{"crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=60s\nclone db svc meta promotable=true")
			c.setPromotionScore(3, "100")
			c.awaitCreation("promoted-node3")
			c.awaitIdle(1)
			c.write("hook-demote-node3", 0o644, "exit 1")
			c.write("hook-stop-node3", 0o644, "sleep 32")
			c.write("hook-promote-node1", 0o644, "[ ! -e promoted-node3 ] || touch twice")
			c.setPromotionScore(1, "1000")
			c.awaitCreation("ran-stop-node3")
			handoverFaults[fault](c)
			c.awaitCreation("promoted-node1")
			if c.hasFile("twice") {
				t.Error("two nodes were promoted")
			}
		})
	}
}

// stopExecutorOfNode3 stops the executor of node3 cleanly with SIGTERM, as systemd would.
func (c *cluster) stopExecutorOfNode3() {
	c.check(c.running[supervisor{3, "lrmd"}].Process.Signal(syscall.SIGSTOP))
	c.signalDaemonOfNode3("lrmd", syscall.SIGTERM)
	lab.Until(c.t, limit, "the executor exits", func() error {
		if len(bare.Processes(c.path("node3"), "lrmd")) > 0 {
			return errors.New("it is still running")
		}
		return nil
	})
	c.signal(3, "lrmd", syscall.SIGKILL)
}

// This test checks that a node is not fenced if its executor crashes during a slow stop and has to repeat the
// stop. Each attempt takes 18 s, which is within the stop timeout of 20 s.
func TestSlowStopIsRetriedWithoutFencing(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=20s"+preferNode3+"\nproperty cluster-delay=5s")
			c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "stop)", "stop) touch stopping; sleep 18;", 1))
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("stopping")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.awaitCreation("active-node1")
			c.pause(time.Second)
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a stop counts as failed if it exits with 7 (not running) or 190 (degraded). The node must
// be fenced, even if the executor crashes during the stop.
func TestStopWithUnusualExitCodeCountsAsFailed(t *testing.T) {
	for _, code := range []string{"7", "190"} {
		for _, fault := range []string{"control", "crash"} {
			t.Run(code+"-"+fault, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+preferNode3)
				c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 3; exit "+code)
				c.loadConfig(1, "location home svc 100: node1")
				c.awaitCreation("ran-stop-node3")
				if disturb := handoverFaults[fault]; disturb != nil {
					disturb(c)
				}
				c.pause(10 * time.Second)
				if c.fencings() == 0 {
					t.Errorf("node3 was not fenced, and the service runs on %v", c.activeNodes())
				}
			})
		}
	}
}
