// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// This test checks that a node is not fenced if its executor crashes during a long stop. Each run of the stop
// action takes 82 s and succeeds within the timeout of 90 s. The option cluster-delay has its default value.
func TestLongStopSurvivesExecutorCrash(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			// Start node3 last to keep it from becoming the DC. If node3 were the DC, the crash could cause the
			// election of a new DC. The new DC would not record a timeout for a stop that the previous DC had
			// requested.
			c := newCluster(t, 3, "token: 5000")
			c.write("ocf/test/hooked", 0o755,
				strings.NewReplacer("@DIR@", c.dir, "stop)", "stop) touch stopping; sleep 82;").Replace(hookedAgent))
			c.start(1, 2)
			c.awaitOnline(1, 2)
			c.pause(3 * time.Second)
			c.startWithSeparateDaemon(3, "lrmd")
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, fenceDevice+hookedService+"op stop timeout=90s"+preferNode3)
			c.awaitService(3)
			c.awaitIdle(1)
			t.Log(c.run(1, "crmadmin -D"))
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("stopping")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			lab.Until(t, 3*limit, "the service moves or its node is fenced", func() error {
				if c.fencings() > 0 {
					return nil
				}
				return c.runsOn(1)()
			})
			if c.fencings() > 0 {
				t.Errorf("node3 was fenced after %d stops", strings.Count(c.read("actions.log"), "stop node3"))
			}
		})
	}
}

// This test checks that a failed stop is not overlooked if quorum is lost while the stop runs. The whole network
// goes down and comes back during the stop on node3. That stop removes the PID file and then fails, so a repeated
// stop would report success without doing anything. The service must not start elsewhere unless node3 is fenced.
func TestLossOfQuorumDoesNotHideFailedStop(t *testing.T) {
	for _, policy := range []string{"fence", "block"} {
		for _, fault := range []string{"control", "outage"} {
			t.Run(policy+" "+fault, func(t *testing.T) {
				c := newHookedCluster(t, hookedService+"op stop timeout=90s on-fail="+policy+preferNode3)
				c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 2s")
				c.awaitIdle(1)
				c.write("hook-stop-node3", 0o644, "rm active-node3; "+awaitResume+"; exit 1")
				c.loadConfig(1, "location home svc 100: node1")
				c.awaitCreation("ran-stop-node3")
				if fault == "outage" {
					c.dropPackets("ip protocol udp")
					c.awaitOutput(3, "crm_mon -1", "WITHOUT quorum")
					c.pause(3 * time.Second)
					c.heal()
					c.awaitOnline(1, 2, 3)
					c.pause(5 * time.Second)
				}
				c.write("resume", 0o644, "")
				c.pause(10 * time.Second)
				t.Logf("fencings: %d, stops: %d", c.fencings(), strings.Count(c.read("actions.log"), "stop node3"))
				if nodes := c.activeNodes(); len(nodes) > 0 && c.fencings() == 0 {
					t.Errorf("the service runs on %v, but node3 was not fenced:\n%s", nodes, c.run(1, "crm_mon -1f"))
				}
			})
		}
	}
}

// This test checks that a refresh does not hide the failure of a stop that is still running. The executor of node3
// crashes during the stop, but the agent keeps running. An administrator refreshes the resource, and the stop
// fails afterward. Node3 must be fenced.
func TestRefreshDoesNotHideFailedStopAfterExecutorCrash(t *testing.T) {
	for _, fault := range []string{"control", "crash"} {
		t.Run(fault, func(t *testing.T) {
			c := newHookedCluster(t, hookedService+"op stop timeout=90s start-delay=6s"+preferNode3)
			c.write("hook-stop-node3", 0o644, "rm active-node3; "+awaitResume+"; exit 1")
			c.loadConfig(1, "location home svc 100: node1")
			c.awaitCreation("ran-stop-node3")
			if disturb := handoverFaults[fault]; disturb != nil {
				disturb(c)
			}
			c.pause(3 * time.Second)
			c.run(1, "crm_resource --refresh -r svc -N node3")
			c.pause(2 * time.Second)
			c.write("resume", 0o644, "")
			c.awaitService(1)
			if c.fencings() == 0 {
				t.Errorf("the service has moved, but node3 was not fenced:\n%s", c.read("actions.log"))
			}
		})
	}
}
