// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// prependToAgent edits the resource agent ocf:test:hooked, so that it runs the given shell command before each
// action.
func (c *cluster) prependToAgent(command string) {
	c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "case $1 in", command+"\ncase $1 in", 1))
}

// This test checks that a crash of the executor does not bring back a failure that has been cleared. The probes of
// a clone fail because of an invalid parameter. Correcting the parameter clears these failures without a cleanup.
// The executor of node3 later crashes during a stop, and the healthy instance on node1 must keep running.
func TestExecutorCrashDoesNotRestoreClearedFailure(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, "")
			c.prependToAgent(`[ "$1 $OCF_RESKEY_mode" != "monitor wrong" ] || exit 6`)
			c.loadConfig(1, "primitive svc ocf:test:hooked params mode=wrong op monitor interval=2s op stop timeout=60s\nclone all svc")
			c.awaitText("actions.log", "stop node3")
			c.awaitIdle(1)
			c.run(1, "crm_resource -r svc -p mode -v right")
			c.awaitOutput(1, "crm_mon -1", "Started: [ node1 node2 node3 ]")
			c.awaitIdle(1)
			c.write("actions.log", 0o644, "")
			c.write("hook-stop-node3", 0o644, "sleep 6")
			c.run(1, "crm_standby -N node3 -v on")
			c.awaitCreation("ran-stop-node3")
			if fault == "crash" {
				c.restartExecutorOfNode3(syscall.SIGKILL)
			}
			c.pause(12 * time.Second)
			if strings.Contains(c.read("actions.log"), "stop node1") {
				t.Errorf("the healthy instance on node1 was stopped:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a node is fenced when a stop times out. The stop runs for longer than failure-timeout, and the
// controller crashes before it has recorded the result. The stop removes the service's PID file before it hangs, so a
// repeated stop would wrongly report success.
func TestStopTimeoutFencesNodeDespiteShortFailureTimeout(t *testing.T) {
	for _, title := range []string{"25s control", "0 crash", "25s crash"} {
		t.Run(title, func(t *testing.T) {
			expiry, fault, _ := strings.Cut(title, " ")
			c := newHookedCluster(t, hookedService+"op stop timeout=30s meta failure-timeout="+expiry+preferNode3)
			c.write("hook-stop-node3", 0o644, "rm active-node3; sleep 28; touch late; sleep 100")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("late")
			if fault == "crash" {
				c.signalDaemonOfNode3("crmd", syscall.SIGSTOP)
				c.pause(3 * time.Second)
				c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
			}
			lab.Until(t, limit, "the recovery begins", func() error {
				if c.fencings() > 0 {
					return nil
				}
				return c.runsOn(1)()
			})
			if c.fencings() == 0 {
				t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a service does not start a second time when the failure of its probe expires. The service
// runs on node3, but its agent on node3 begins to return "not installed" for every action. The cluster cannot stop
// the service until a slow dependent resource has stopped. The failure-timeout of the service expires during that
// wait.
func TestServiceDoesNotStartTwiceWhenNotInstalledErrorExpires(t *testing.T) {
	for _, expiry := range []string{"0", "10s"} {
		t.Run(expiry, func(t *testing.T) {
			c := newHookedCluster(t, "primitive svc ocf:test:hooked op monitor interval=300s meta failure-timeout="+expiry+preferNode3+
				"\nprimitive app ocf:test:service params mark=app op stop timeout=60s\norder layers Mandatory: svc app")
			c.write("hold-fencing", 0o644, "")
			c.write("slow-stop", 0o644, "20")
			c.prependToAgent(`[ $node != node3 ] || exit 5`)
			c.restartExecutorOfNode3(syscall.SIGTERM)
			c.awaitText("actions.log", "stop node")
			c.pause(13 * time.Second)
			// Change an unrelated option to trigger the scheduler.
			c.run(1, "crm_attribute -n cluster-recheck-interval -v 10min")
			c.checkAtMostOneInstance(18 * time.Second)
		})
	}
}

// This test checks that a service still counts as active if its probe fails with on-fail=ignore. The service keeps
// running on node3, but its health check fails. In this test's configurations, on-fail=ignore covers the probe but
// not the stop operation.
func TestServiceCountsAsActiveAfterIgnoredProbeFailure(t *testing.T) {
	t.Parallel()
	for title, policy := range map[string]string{
		"control":    "",
		"probes off": "op monitor interval=0 on-fail=ignore\nproperty enable-startup-probes=false",
		"defaults":   "op stop on-fail=fence\nop_defaults on-fail=ignore",
	} {
		t.Run(title, func(t *testing.T) {
			c := newHookedCluster(t, "primitive svc ocf:test:hooked "+policy+preferNode3)
			c.loadConfig(1, "rsc_defaults resource-stickiness=1000\nlocation home svc 100: node1")
			c.awaitIdle(1)
			c.check(c.runsOn(3)())
			c.prependToAgent(failingHealthCheck)
			c.run(1, "crm_resource --refresh -r svc")
			c.checkAtMostOneInstance(15 * time.Second)
			c.check(c.runsOn(1, 3)())
			if status := c.run(1, "crm_mon -1r"); strings.Contains(status, "Stopped") {
				t.Errorf("the running service is shown as stopped:\n%s", status)
			}
		})
	}
}

// failingHealthCheck makes monitors fail for as long as the service runs on node3.
const failingHealthCheck = `[ "$1 $node" != "monitor node3" ] || [ ! -e active-node3 ] || exit 1`

// This test checks that a service still counts as active after the failure of its probe has expired. A refresh in
// maintenance mode finds the service running but unhealthy. That failure expires before the maintenance ends, and
// the service must not run twice afterward.
func TestServiceCountsAsActiveAfterProbeFailureExpires(t *testing.T) {
	t.Parallel()
	for _, expiry := range []string{"0", "5s"} {
		for title, setting := range map[string]string{
			"probes on":  "",
			"probes off": "\nproperty enable-startup-probes=false",
		} {
			t.Run(expiry+" "+title, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"meta failure-timeout="+expiry+preferNode3+setting)
				c.run(1, "crm_attribute -n maintenance-mode -v true")
				c.awaitIdle(1)
				c.prependToAgent(failingHealthCheck)
				c.run(1, "crm_resource --refresh -r svc")
				c.awaitOutput(1, "crm_mon -1", "svc probe on node3")
				c.pause(7 * time.Second)
				c.loadConfig(1, "property maintenance-mode=false\nlocation home svc 100: node1")
				c.checkAtMostOneInstance(12 * time.Second)
				c.awaitService(1)
			})
		}
	}
}

// This test checks that a node is fenced if it leaves the cluster while an unhealthy service is still running on
// it. In maintenance mode, the probe of the service fails on node3, and the cluster stack on node3 then stops. The
// failure expires before the maintenance ends. The cluster must nevertheless fence node3, and the service must not
// run twice.
func TestDepartedNodeIsFencedDespiteExpiredProbeFailure(t *testing.T) {
	t.Parallel()
	for _, expiry := range []string{"0", "15s"} {
		t.Run(expiry, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
			c.write("hold-fencing", 0o644, "")
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+hookedService+"meta failure-timeout="+expiry+preferNode3)
			c.awaitService(3)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			c.prependToAgent(failingHealthCheck)
			c.run(1, "crm_resource --refresh -r svc")
			c.awaitOutput(1, "crm_mon -1", "svc probe on node3")
			c.stop(3)
			c.pause(17 * time.Second)
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.checkAtMostOneInstance(10 * time.Second)
			c.awaitCreation("fencing.log")
		})
	}
}
