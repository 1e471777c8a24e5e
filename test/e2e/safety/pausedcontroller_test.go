// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a failed stop gets its node fenced if the executor restarts while the controller is paused.
// The stop removes the service's PID file before it fails, so a second stop would wrongly report success.
func TestFailedStopCausesFencingDespitePausedController(t *testing.T) {
	for _, fault := range []string{"control", "crash", "restart"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=60s"+preferNode3)
			c.write("hook-stop-node3", 0o644, "rm active-node3; "+awaitResume+"; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			c.pause(time.Second)
			c.signalDaemonOfNode3("crmd", syscall.SIGSTOP)
			c.write("resume", 0o644, "")
			c.pause(time.Second)
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.pause(2 * time.Second)
			c.signalDaemonOfNode3("crmd", syscall.SIGCONT)
			c.pause(10 * time.Second)
			if c.fencings() == 0 {
				t.Errorf("node3 was not fenced after %d stops, and the service runs on %v:\n%s",
					strings.Count(c.read("actions.log"), "stop node3"), c.activeNodes(), c.run(1, "crm_mon -1f"))
			}
		})
	}
}

// This test checks that a restarted executor does not kill a daemon that was launched by a promote action. The
// promotion finishes while the executor is down, and leaves the daemon running in the agent's own process group.
func TestDaemonLaunchedByPromotionSurvivesExecutorOutage(t *testing.T) {
	c := newHookedCluster(t, hookedClone)
	c.write("hook-promote-node3", 0o644, awaitResume+
		"\n(for i in $(seq 300); do [ -e check ] && touch alive && break; sleep 0.2; done) >/dev/null 2>&1 &")
	c.setPromotionScore(3, "100")
	c.awaitCreation("ran-promote-node3")
	c.signal(3, "lrmd", syscall.SIGKILL)
	c.write("resume", 0o644, "")
	c.awaitCreation("promoted-node3")
	c.startDaemons(3, "lrmd")
	c.awaitIdle(1)
	c.restartExecutorOfNode3(syscall.SIGKILL)
	c.pause(3 * time.Second)
	c.write("check", 0o644, "")
	c.awaitCreation("alive")
}
