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

// This test checks that a resumed DC does not report a fencing after switching off only the last outlet of a level
// that its successor has completed. The remote node has two power supplies, and the DC is paused once, while the second
// one is being switched off. The pause outlasts the timeout of that action. In the control case, the timeout is longer
// than the pause. The service does not require fencing, so it is back on the remote node when the DC resumes.
func TestResumedDCDoesNotCountRetryOfLastOutlet(t *testing.T) {
	t.Parallel()
	for title, timeout := range map[string]string{"control": "120s", "timeout passes": "3s"} {
		t.Run(title, func(t *testing.T) {
			c := clusterWithFencedRemote(t, `primitive b stonith:fence_outlets params unit=b pcmk_host_list=node4
fencing_topology node4: b,far-bmc`)
			c.run(1, "crm_resource -r far-bmc -p pcmk_off_timeout -v "+timeout)
			c.run(1, "crm_resource -r bmc -p pcmk_delay_base -v 60s")
			c.run(1, "crm_resource -r svc --meta -p requires -v quorum")
			c.awaitIdle(1)
			c.powerOff(4)
			c.awaitText("calls.log", "far off node4")
			c.pause(time.Second)
			c.signalProcesses(1, "", syscall.SIGSTOP)
			began := time.Now()
			c.awaitOutput(2, "crm_mon -1", "node1: UNCLEAN")
			c.check(os.Remove(c.path("stalled-far")))
			c.awaitText("outlets.log", "far on node4")
			c.spawn(4, "remoted", "-root", c.path("node4"), "-address", "127.0.0.14")
			c.awaitOutput(2, "crm_mon -1", "RemoteOnline: [ node4 ]")
			c.pause(max(time.Second, 12*time.Second-time.Since(began)))

			before := c.read("outlets.log")
			c.signalProcesses(1, "", syscall.SIGCONT)
			c.checkAtMostOneInstance(10 * time.Second)
			late := strings.TrimPrefix(c.read("outlets.log"), before)
			wasCounted := strings.Contains(c.read("node1.log"), "remote node node4 was fenced")
			if wasCounted && strings.Contains(late, "far off node4") && !strings.Contains(late, "b off node4") {
				t.Errorf("the resumed DC counted a fencing after it had switched off only one outlet:\n%s\n%s",
					late, c.run(2, "stonith_admin --history node4 --verbose"))
			}
		})
	}
}
