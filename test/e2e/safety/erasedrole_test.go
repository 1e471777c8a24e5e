// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// newPromotedCluster returns a cluster with a promotable clone whose instance on node3 is promoted. The fence
// agent of this cluster hangs, so no fencing completes.
func newPromotedCluster(t *testing.T, stopPolicy string) *cluster {
	c := newHookedCluster(t, hookedService+"op monitor interval=3s role=Promoted op stop timeout=60s "+stopPolicy+
		"\nclone db svc meta promotable=true")
	c.setPromotionScore(3, "100")
	c.setPromotionScore(1, "10")
	c.awaitCreation("promoted-node3")
	c.awaitIdle(1)
	c.write("hold-fencing", 0o644, "")
	return c
}

func (c *cluster) checkNode1IsNotPromotedBesideNode3(period time.Duration) {
	c.t.Helper()
	lab.For(c.t, period, "at most one node is promoted", func() error {
		if c.hasFile("promoted-node1") && c.hasFile("promoted-node3") {
			return errors.New("node1 and node3 are promoted:\n" + c.read("actions.log") + c.run(1, "crm_mon -1f"))
		}
		return nil
	})
}

// This test checks that an instance still counts as promoted after a failed stop, even if its history was erased during
// that stop. The demotion on node3 fails, so the instance is still promoted when its stop begins. A cleanup or a
// restart of the executor erases the history, and then the stop fails too. Node1 must not be promoted.
func TestInstanceCountsAsPromotedAfterCleanupDuringStop(t *testing.T) {
	for _, disturbance := range []string{"control", "cleanup", "restart"} {
		t.Run(disturbance, func(t *testing.T) {
			c := newPromotedCluster(t, "on-fail=block")
			c.write("hook-demote-node3", 0o644, "exit 1")
			c.write("hook-stop-node3", 0o644, awaitResume+"; exit 1")
			c.setPromotionScore(1, "1000")
			c.awaitCreation("ran-stop-node3")
			switch disturbance {
			case "cleanup":
				c.run(1, "crm_resource --cleanup -r svc -N node3")
			case "restart":
				handoverFaults["restart"](c)
				c.awaitText("node3.log", "the executor restarted")
			}
			c.write("resume", 0o644, "")
			c.awaitOutput(1, "crm_mon -1", "blocked")
			c.checkNode1IsNotPromotedBesideNode3(5 * time.Second)
		})
	}
}

// This test checks that an instance still counts as promoted after a cleanup of its failed stop. The promoted
// instance on node3 becomes unresponsive, so its monitor, demotion and stop all fail. An administrator cleans up
// the failures, and the resulting probe fails too. The cluster has no evidence that the instance was demoted, so
// it must not promote the instance on node1.
func TestInstanceCountsAsPromotedAfterCleanupOfFailedStop(t *testing.T) {
	for _, tc := range []struct{ title, policy, status string }{{"block", "on-fail=block", "blocked"}, {"default", "", "UNCLEAN"}} {
		for _, command := range []string{"control", "cleanup"} {
			t.Run(tc.title+"-"+command, func(t *testing.T) {
				c := newPromotedCluster(t, tc.policy)
				if tc.policy == "" {
					c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 20s")
					c.awaitIdle(1)
				}
				c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "case $1 in",
					"case $1-$node in stop-node3) sleep 2; exit 1 ;; demote-node3 | monitor-node3) exit 1 ;; esac\ncase $1 in", 1))
				c.awaitOutput(1, "crm_mon -1", tc.status)
				if command == "cleanup" {
					c.run(1, "crm_resource --cleanup -r svc -N node3")
				}
				c.checkNode1IsNotPromotedBesideNode3(10 * time.Second)
			})
		}
	}
}
