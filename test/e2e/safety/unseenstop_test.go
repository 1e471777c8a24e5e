// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test checks that a clone instance still counts as promoted if its stop fails and the controller misses the
// result. The promoted instance on node3 breaks, so its monitor, demote and stop actions fail. An administrator
// cleans up the resource while the stop is running. The controller of node3 then crashes before it receives the
// result of the stop. The cluster must not promote the instance on node1 while the instance on node3 is still
// promoted.
func TestInstanceStaysPromotedIfControllerMissesFailedStop(t *testing.T) {
	for _, tc := range []struct{ title, policy, status string }{{"block", "on-fail=block", "blocked"}, {"default", "", "UNCLEAN"}} {
		for _, events := range []string{"cleanup", "crash", "cleanup-crash"} {
			t.Run(tc.title+"-"+events, func(t *testing.T) {
				c := newPromotedCluster(t, tc.policy)
				c.run(1, "crm_resource -r switch -p pcmk_delay_base -v 20s")
				c.awaitIdle(1)
				c.write("hook-stop-node3", 0o644, awaitResume+"; touch stop-has-failed")
				c.write("ocf/test/hooked", 0o755, strings.Replace(c.read("ocf/test/hooked"), "case $1 in",
					"case $1-$node in stop-node3 | demote-node3 | monitor-node3) exit 1 ;; esac\ncase $1 in", 1))
				c.awaitCreation("ran-stop-node3")
				if strings.Contains(events, "cleanup") {
					c.run(1, "crm_resource --cleanup -r svc -N node3")
				}
				crashes := strings.Contains(events, "crash")
				if crashes {
					c.signalDaemonOfNode3("crmd", syscall.SIGSTOP)
				}
				c.write("resume", 0o644, "")
				c.awaitCreation("stop-has-failed")
				if crashes {
					c.pause(500 * time.Millisecond) // Give the executor time to store the result of the stop.
					c.signalDaemonOfNode3("crmd", syscall.SIGKILL)
				}
				c.awaitOutput(1, "crm_mon -1", tc.status)
				c.checkNode1IsNotPromotedBesideNode3(6 * time.Second)
			})
		}
	}
}
