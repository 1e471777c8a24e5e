// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// This test pauses two of three nodes at the same time, as can happen to virtual machines that
// share a host. After they resume, they must not fence the third node, which has kept running.
// In the control case, the pause is shorter than the token timeout.
func TestResumedNodesDoNotFenceHealthyPeer(t *testing.T) {
	for _, pause := range []time.Duration{600 * time.Millisecond, 2 * time.Second} {
		for _, running := range []int{1, 3} {
			t.Run(fmt.Sprintf("pause=%v/running=node%d", pause, running), func(t *testing.T) {
				c := newCluster(t, 3)
				c.recordFenceTargets()
				c.start(1, 2, 3)
				c.awaitOnline(1, 2, 3)
				c.loadConfig(1, fenceDevice+service+"\nlocation home svc 100: node2")
				c.awaitService(2)
				c.awaitIdle(1)
				if c.fencings() > 0 {
					t.Fatal("a node was fenced before the pause")
				}
				signalPeers := func(sig syscall.Signal) {
					for n := 1; n <= 3; n++ {
						if n != running {
							c.signalProcesses(n, "", sig)
						}
					}
				}
				signalPeers(syscall.SIGSTOP)
				c.pause(pause)
				signalPeers(syscall.SIGCONT)
				c.pause(6 * time.Second)
				if fenced := c.read("fencing.log"); strings.Contains(fenced, name(running)) {
					t.Errorf("the healthy %s was fenced:\n%s", name(running), fenced)
				} else if fenced != "" {
					t.Logf("fencings:\n%s", fenced)
				}
			})
		}
	}
}
