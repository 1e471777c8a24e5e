// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

const awaitResume = "until [ -e resume ]; do sleep 0.2; done"

// beginSlowAction starts a cluster with a promotable clone, and makes node3 begin the given action. It returns
// once the action has started to execute the shell code in hook.
func beginSlowAction(t *testing.T, action, meta, hook string) *cluster {
	c := newHookedCluster(t, hookedService+"op "+action+" timeout=90s\nclone db svc meta promotable=true "+meta)
	c.write("hook-"+action+"-node3", 0o644, hook)
	if action == "stop" {
		c.run(1, "crm_standby -N node3 -v on")
	} else {
		c.setPromotionScore(3, "100")
	}
	if action == "demote" {
		c.awaitCreation("promoted-node3")
		c.awaitIdle(1)
		c.setPromotionScore(1, "1000")
	}
	c.awaitCreation("ran-" + action + "-node3")
	return c
}

// This test checks that a slow stop, promotion or demotion is not reported as failed after a new scheduler run and
// a crash of the executor. An unrelated command causes the scheduler run while the action is in progress. Every
// run of the agent succeeds.
func TestCloneActionSurvivesNewTransitionAndExecutorCrash(t *testing.T) {
	for _, action := range []string{"stop", "promote", "demote"} {
		for _, meta := range []string{"notify=false", "notify=true"} {
			t.Run(action+" "+meta, func(t *testing.T) {
				c := beginSlowAction(t, action, meta, awaitResume)
				c.run(1, "crm_standby -N node2 -v on")
				c.pause(3 * time.Second)
				c.restartExecutorOfNode3(syscall.SIGKILL)
				c.pause(3 * time.Second)
				c.write("resume", 0o644, "")
				c.pause(3 * time.Second)
				if out := c.run(1, "crm_mon -1f"); c.fencings() > 0 || strings.Contains(out, "Failed Resource") {
					t.Errorf("fencings: %d\n%s", c.fencings(), out)
				}
			})
		}
	}
}

// This test queues a second stop while the first stop is still running. The second stop must not hide the failure of
// the first. The first stop removes the service's PID file before it fails, so the second stop would wrongly report
// success.
func TestSecondStopDoesNotHideFailureOfFirst(t *testing.T) {
	for _, policy := range []string{"fence", "block"} {
		for _, command := range []string{"crm_mon -1", "crm_standby -N node2 -v on", "crm resource stop svc"} {
			t.Run(policy+" "+command, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"op stop timeout=90s on-fail="+policy+preferNode3)
				c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 2s")
				c.awaitIdle(1)
				c.write("hold-fencing", 0o644, "")
				c.write("hook-stop-node3", 0o644, "rm active-node3; "+awaitResume+"; exit 1")
				c.loadConfig(1, "location home svc 100: node1")
				c.awaitCreation("ran-stop-node3")
				c.run(1, command)
				c.pause(3 * time.Second)
				c.write("resume", 0o644, "")
				c.pause(2 * time.Second)
				c.run(1, "crm resource start svc")
				c.pause(3 * time.Second)
				t.Logf("stops: %d", strings.Count(c.read("actions.log"), "stop node3"))
				if nodes := c.activeNodes(); len(nodes) > 0 {
					t.Errorf("the service was started on %v; fencings: %d\n%s", nodes, c.fencings(), c.run(1, "crm_mon -1f"))
				}
			})
		}
	}
}

// This test checks that a service does not run twice after one of its parameters has changed while it was
// unmanaged. The service keeps running with the old value, so a monitor with the new value would report that the
// service is not running.
func TestParameterChangeDoesNotDuplicateUnmanagedService(t *testing.T) {
	for _, meta := range []string{"failure-timeout=0", "failure-timeout=3s"} {
		t.Run(meta, func(t *testing.T) {
			c := newHookedCluster(t, service+" op monitor interval=2s meta "+meta+preferNode3)
			c.run(1, "crm resource unmanage svc")
			c.run(1, "crm_resource -r svc -p mark -v other")
			c.pause(8 * time.Second)
			c.loadConfig(1, "location home svc 100: node1")
			c.run(1, "crm resource manage svc")
			c.awaitCreation("other-node1")
			if c.hasFile("active-node3") {
				t.Errorf("the service runs twice:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a delayed notification does not cause the cluster to stop a healthy clone instance. The
// notification has to wait until a slow but successful monitor of the same instance has finished.
func TestDelayedNotificationDoesNotStopHealthyInstance(t *testing.T) {
	for _, seconds := range []string{"3", "28"} {
		t.Run(seconds, func(t *testing.T) {
			c := newHookedCluster(t, "property cluster-delay=5s\n"+hookedService+"timeout=120s op notify timeout=5s\n"+
				"clone db svc meta notify=true")
			c.write("hook-monitor-node3", 0o644, "sleep "+seconds)
			c.awaitCreation("ran-monitor-node3")
			c.run(1, "crm_standby -N node2 -v on")
			c.pause(35 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node3") || c.hasFile("active-node2") {
				t.Errorf("the wrong instance was stopped:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a service is restarted if its reload fails while the executor is shutting down.
func TestFailedReloadIsRecoveredAfterExecutorRestart(t *testing.T) {
	c := newHookedCluster(t, "")
	c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "<parameters/><actions/>",
		`<parameters><parameter name="size" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions>`, 1))
	c.loadConfig(1, "primitive svc ocf:test:hooked params size=1 op monitor interval=2s"+preferNode3)
	c.awaitIdle(1)
	c.write("hook-reload-agent-node3", 0o644, "sleep 3; exit 1")
	c.run(1, "crm_resource -r svc -p size -v 2")
	c.awaitCreation("ran-reload-agent-node3")
	handoverFaults["restart"](c)
	c.pause(6 * time.Second)
	if log := c.read("actions.log"); strings.Count(log, "start node") < 2 {
		t.Errorf("the service was not restarted:\n%s", log)
	}
}
