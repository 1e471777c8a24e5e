// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a probe failure has no further effect after a cleanup, even when its failure-timeout
// expires. During maintenance, the service and its configuration file are removed from node3, so the probe on
// node3 reports an invalid parameter. An administrator cleans up the failure, and the service starts on node1.
// After the failure-timeout has expired, the service must keep running, and the cluster must not fence any node.
func TestProbeFailureHasNoEffectAfterCleanup(t *testing.T) {
	t.Parallel()
	for _, title := range []string{"0 2", "15s 5", "15s 2"} {
		t.Run(title, func(t *testing.T) {
			expiry, exit, _ := strings.Cut(title, " ")
			c := newHookedCluster(t, hookedService+"meta failure-timeout="+expiry+preferNode3+"\nlocation next svc 10: node1")
			c.awaitService(3)
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			c.check(os.Remove(c.path("active-node3")))
			c.prependToAgent(`[ $node != node3 ] || [ $1 = meta-data ] || exit ` + exit)
			c.run(1, "crm_resource --refresh -r svc")
			c.awaitOutput(1, "crm_mon -1", "svc probe on node3")
			c.run(1, "crm_resource --cleanup -r svc")
			c.awaitIdle(1)
			c.run(1, "crm_attribute -n maintenance-mode -v false")
			c.awaitService(1)
			c.write("actions.log", 0o644, "")
			c.pause(17 * time.Second)
			// Change an unrelated option to trigger the scheduler.
			c.run(1, "crm_attribute -n cluster-recheck-interval -v 10min")
			c.pause(10 * time.Second)
			if actions := c.read("actions.log"); c.fencings() > 0 || strings.Contains(actions, "stop") {
				t.Errorf("fencings: %d, actions: %q\n%s", c.fencings(), actions, c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that an instance still counts as promoted after the failure of its probe has expired. The probe
// finds the instance on node3 promoted but unhealthy. Node3 is in maintenance, and its cluster stack then stops.
// Node1 must not be promoted.
func TestInstanceStaysPromotedAfterProbeFailureExpires(t *testing.T) {
	t.Parallel()
	for _, expiry := range []string{"0", "15s"} {
		t.Run(expiry, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.write("ocf/test/hooked", 0o755, strings.ReplaceAll(hookedAgent, "@DIR@", c.dir))
			c.start(1, 2, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+hookedClone+"failure-timeout="+expiry)
			c.setPromotionScore(3, "100")
			c.awaitCreation("promoted-node3")
			c.setPromotionScore(1, "10")
			c.run(1, "crm_attribute -N node3 -n maintenance -v true")
			c.awaitIdle(1)
			c.prependToAgent(`[ "$1 $node" != "monitor node3" ] || exit 9`)
			c.run(1, "crm_resource --refresh -r svc -N node3")
			c.awaitOutput(1, "crm_mon -1", "svc probe on node3")
			c.stop(3)
			c.pause(17 * time.Second)
			// Change an unrelated option to trigger the scheduler.
			c.run(1, "crm_attribute -n cluster-recheck-interval -v 10min")
			c.pause(6 * time.Second)
			if c.hasFile("promoted-node1") && c.hasFile("promoted-node3") {
				t.Errorf("two instances are promoted after %d fencings:\n%s", c.fencings(), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a service does not run twice if a repeated probe is interrupted. The first probe has failed,
// and the probe is repeated because that failure has expired. The controller or the executor dies during the second
// probe. Startup probes are disabled.
func TestInterruptedReprobeDoesNotDuplicateService(t *testing.T) {
	t.Parallel()
	for _, daemon := range []string{"control", "crmd", "lrmd"} {
		t.Run(daemon, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"meta failure-timeout=5s"+preferNode3+"\nproperty enable-startup-probes=false")
			c.run(1, "crm_attribute -n maintenance-mode -v true")
			c.awaitIdle(1)
			c.prependToAgent(failingHealthCheck)
			c.run(1, "crm_resource --refresh -r svc")
			c.awaitOutput(1, "crm_mon -1", "svc probe on node3")
			c.write("hook-monitor-node3", 0o644, "sleep 12")
			c.pause(7 * time.Second)
			c.loadConfig(1, "property maintenance-mode=false\nlocation home svc 100: node1")
			c.awaitCreation("ran-monitor-node3")
			switch daemon {
			case "crmd":
				c.signalDaemonOfNode3(daemon, syscall.SIGKILL)
			case "lrmd":
				c.restartExecutorOfNode3(syscall.SIGKILL)
			}
			c.checkAtMostOneInstance(20 * time.Second)
		})
	}
}

func TestFailedStopDoesNotExpireWhileFencingHangs(t *testing.T) {
	c := newHookedCluster(t, hookedService+"meta failure-timeout=4s"+preferNode3)
	c.write("hold-fencing", 0o644, "")
	c.write("hook-stop-node3", 0o644, "rm active-node3; exit 1")
	c.loadConfig(1, "location home svc 100: node1")
	c.awaitCreation("fencing.log")
	c.pause(7 * time.Second)
	c.restartExecutorOfNode3(syscall.SIGKILL)
	c.pause(12 * time.Second)
	if status := c.run(1, "crm_mon -1f"); c.hasFile("active-node1") || !strings.Contains(status, "UNCLEAN") {
		t.Errorf("node3 has escaped its fencing:\n%s", status)
	}
}
